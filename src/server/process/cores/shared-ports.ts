// The supervisor's ports. It accepts each connection, and hands it to the next core in turn. It never sees the connection's bytes.
//
// With SO_REUSEPORT, a few connections would spread unevenly, and a second server could bind the same port.
import { createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { errorText, listenFailure } from "../../../base/primitives/index";
import { DEFAULT_API_PORTS, optionName } from "../../../base/config/index";
import type { PortSetting, ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import { listenOnPath } from "../../../protocols/listeners/index";
import type { SharedPort } from "./calls";
import type { TcpHandle } from "./channel";
import type { CoreProcess } from "./core-process";

type TcpPort = Exclude<SharedPort, "redisUnix">;

const NAMES: readonly TcpPort[] = ["redis", "redisTls", "kv", "dynamodb", "router"];
const DEFAULTS: Partial<Record<SharedPort, number>> = {
  kv: DEFAULT_API_PORTS.kvPort,
  dynamodb: DEFAULT_API_PORTS.dynamodbPort,
  router: DEFAULT_API_PORTS.routerPort,
};
const SOCKET_OPTIONS = {
  pauseOnConnect: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: 60_000,
};
/** Connections of one port that no core has taken yet. */
const MAX_WAITING = 10_000;
const RETRY_MS = 50;

export class SharedPorts {
  /** The open ones. */
  readonly numbers: Partial<Record<SharedPort, number>> = {};
  private readonly servers: Server[] = [];
  private readonly turns = new Map<SharedPort, number>();
  private isClosed = false;

  constructor(
    /** The cores that take connections at the moment. */
    private readonly takers: () => readonly CoreProcess[],
    private readonly logger: Logger,
  ) {}

  /** Returns the configuration with the real numbers. Throws BasaltError LISTEN_FAILED. */
  async listen(config: ServerConfig): Promise<ServerConfig> {
    const settings: Partial<Record<`${TcpPort}Port`, PortSetting>> = {};
    for (const name of NAMES) {
      const key = `${name}Port` as const;
      const port = config[key] ?? DEFAULTS[name]!;
      try {
        if (config[key] === undefined && isGiven(config, port))
          throw new Error(`Another option has its default, ${port}.`);
        if (port !== "off") this.numbers[name] = await this.open(name, config.host, port);
      } catch (error) {
        if (config[key] !== undefined) throw error;
        this.logger.warn(
          `The ${name} port stays closed. ${errorText(error)} Set --${optionName(key)} to another number, or to off.`,
        );
      }
      settings[key] = this.numbers[name] ?? "off";
    }
    if (config.unixSocket !== undefined) {
      const server = this.serverOf("redisUnix");
      await listenOnPath(server, config.unixSocket, config.unixSocketMode);
      this.keep(server);
    }
    return { ...config, ...settings };
  }

  close(): void {
    this.isClosed = true;
    for (const server of this.servers.splice(0)) server.close();
  }

  private async open(name: SharedPort, host: string, port: number): Promise<number> {
    const server = this.serverOf(name);
    await once(server.listen({ host, port, backlog: MAX_WAITING }), "listening").catch(
      (error: NodeJS.ErrnoException) => {
        throw listenFailure(host, port, error.code, errorText(error), error);
      },
    );
    this.keep(server);
    return (server.address() as AddressInfo).port;
  }

  private serverOf(name: SharedPort): Server {
    const server = createServer(SOCKET_OPTIONS, (socket) => void this.handOver(name, socket));
    server.maxConnections = MAX_WAITING;
    return server;
  }

  private keep(server: Server): void {
    server.on("error", (error) => this.logger.warn({ err: error }, "a connection could not be accepted"));
    this.servers.push(server);
  }

  private async handOver(name: SharedPort, socket: Socket): Promise<void> {
    let cores = this.takers();
    for (; cores.length === 0 && !this.isClosed; cores = this.takers()) await sleep(RETRY_MS);
    const turn = this.turns.get(name) ?? 0;
    this.turns.set(name, turn + 1);
    await cores[turn % cores.length]?.adopt(name, (socket as Socket & { _handle: TcpHandle })._handle);
    // This closes only the supervisor's descriptor.
    socket.destroy();
  }
}

function isGiven(config: ServerConfig, port: PortSetting): boolean {
  return (
    Object.entries(config).some(([key, value]) => key.endsWith("Port") && value === port) ||
    [...(config.cluster?.values() ?? [])].some((address) => address.endsWith(`:${port}`))
  );
}
