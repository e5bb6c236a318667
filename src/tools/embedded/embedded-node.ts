// A node of the program, with its addresses. It outlives its processes.
import type { Addresses, ClusterNode } from "./entry";
import { failure } from "./messages";
import type { StartRequest, StartedNode } from "./messages";
import { NodeProcess } from "./node-process";
import type { Surroundings } from "./node-process";
import { exposeGetters } from "./own-members";

export class EmbeddedNode implements ClusterNode {
  // These are hidden from console.log and from the reports of tests, because they have passwords.
  readonly #request: StartRequest;
  readonly #surroundings: Surroundings;
  #process: NodeProcess | undefined;
  #started: StartedNode | undefined;

  constructor(
    readonly id: number,
    request: StartRequest,
    surroundings: Surroundings,
  ) {
    this.#request = request;
    this.#surroundings = surroundings;
  }

  /** Starts a process. The last one must have ended. */
  async launch(): Promise<void> {
    const process = new NodeProcess(this.#surroundings);
    this.#process = process;
    try {
      this.#started = await process.call("start", this.#request);
    } catch (error) {
      await process.kill();
      throw error;
    }
    exposeGetters(this, "state");
  }

  /** The latest one. */
  get process(): NodeProcess {
    return this.#process!;
  }

  get state(): ClusterNode["state"] {
    return this.#process?.state ?? "down";
  }

  get pid(): number {
    return this.process.pid;
  }

  get ports(): Addresses["ports"] {
    return this.#started!.ports;
  }

  get dataDir(): string {
    return this.#started!.dataDir;
  }

  get connection(): Addresses["connection"] {
    const { host, ports, password } = this.#started!;
    const isTls = !("redis" in ports) && "redisTls" in ports;
    const port = this.portOf(isTls ? "redisTls" : "redis");
    return { host, port, ...(password !== "" && { password }), ...(isTls && { tls: {} }) };
  }

  get url(): string {
    const { host, port, password, tls } = this.connection;
    const login = password === undefined ? "" : `default:${encodeURIComponent(password)}@`;
    return `${tls === undefined ? "redis" : "rediss"}://${login}${addressOf(host, port)}`;
  }

  get dynamoDbEndpoint(): string {
    const { host, apisUseTls } = this.#started!;
    return `${apisUseTls ? "https" : "http"}://${addressOf(host, this.portOf("dynamodb"))}`;
  }

  private portOf(name: string): number {
    const port = this.ports[name];
    if (port !== undefined) return port;
    throw failure("PORT_CLOSED", `The ${name} port is closed. Start Basalt with the option ${name}Port: 0.`);
  }
}

export function addressOf(host: string, port: number | string): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
