// Starts, stops and kills the server that is hammered, and tells clients its port. The rest of this folder uses only
// the interface, so a cluster (cluster-under-test.ts) can take the place of the single process.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import type { Exit } from "../../support/processes/basalt-process";
import { coresOf, killWhole } from "../../support/processes/core-servers";
import type { Alarm } from "../alarm";

/** A process that serves clients. */
export interface ServingNode {
  readonly port: number;
  /** The port that leads to this process, if it shares `port` with other cores. */
  readonly ownPort?: number;
  readonly processId: number;
}

export interface ServerUnderTest {
  /** Starts it over the same data as before; resolves when it answers. */
  start(): Promise<void>;
  /** Stops it as an operator would; it must end by itself and report success. */
  stop(): Promise<void>;
  /** Ends it without warning. */
  kill(): Promise<void>;
  /** Ends it and deletes its data. */
  remove(): Promise<void>;
  /** Where a client connects; changes with every start. */
  port(client: number): number;
  /** The processes that serve clients now. A process that is being ended does not count. */
  readonly nodes: readonly ServingNode[];
  /** Whether several nodes elect a leader. Commands may be refused meanwhile, or have an unknown outcome. */
  readonly isCluster: boolean;
  readonly cores?: number;
  /** Kills one node under load and starts it again. Does nothing if no other node can serve the clients. */
  loseNode(): Promise<void>;
  /** The last lines of its log. */
  readonly log: string;
}

const OUTPUT_SHOWN = 4000;

/** Every other start, and every other node, has so few hot rows that runs and cached nodes come and go all the time. */
export function cacheFlags(number: number): string[] {
  return number % 2 === 0 ? [] : ["--hot-rows-bytes", "300000"];
}

/** One server, started with the users' command line. It has a configuration file, because CONFIG REWRITE needs one. */
export class SingleServer implements ServerUnderTest {
  private starts = 0;
  readonly isCluster = false;
  private process: BasaltProcess | undefined;
  private isEndExpected = false;
  private readonly directory = temporaryDirectory("hammer");
  private readonly data = join(this.directory.path, "data");
  private readonly configFile = join(this.directory.path, "basalt.toml");

  constructor(
    private readonly shards: number,
    readonly cores: number,
    private readonly alarm: Alarm,
    private readonly adminPort?: number,
  ) {
    mkdirSync(this.data);
    writeFileSync(this.configFile, "");
  }

  async start(): Promise<void> {
    this.isEndExpected = false;
    const started = await BasaltProcess.start({
      directory: this.data,
      flags: [
        "--config",
        this.configFile,
        "--shards",
        String(this.shards),
        "--cores",
        String(this.cores),
        ...cacheFlags(this.starts++),
      ],
      environment: this.adminPort === undefined ? {} : { BASALT_ADMIN_PORT: String(this.adminPort) },
    }).catch((cause: Error) => {
      const kept = `${this.directory.path}-kept`;
      renameSync(this.data, kept);
      throw new Error(`${cause.message}\nIts data directory stays in ${kept}.`, { cause });
    });
    this.process = started;
    void started.exited.then((exit) => {
      if (!this.isEndExpected) this.alarm.raise(`The server ended by itself: ${endOf(started, exit)}`);
    });
  }

  async stop(): Promise<void> {
    this.isEndExpected = true;
    const { process } = this;
    const exit = await process?.stop();
    if (process !== undefined && exit !== undefined && exit.code !== 0) {
      this.alarm.raise(`The server did not stop cleanly: ${endOf(process, exit)}`);
    }
  }

  async kill(): Promise<void> {
    this.isEndExpected = true;
    if (this.process !== undefined) await killWhole(this.process);
  }

  async remove(): Promise<void> {
    await this.kill();
    this.directory.remove();
  }

  port(): number {
    return this.process?.redisPort ?? 0;
  }

  get nodes(): readonly ServingNode[] {
    if (this.process === undefined || this.isEndExpected) return [];
    if (this.cores > 1)
      return coresOf(this.process).map(({ pid, redisPort }) => ({
        port: this.port(),
        ownPort: redisPort,
        processId: pid,
      }));
    return [{ port: this.port(), processId: this.process.pid }];
  }

  loseNode(): Promise<void> {
    return Promise.resolve();
  }

  get log(): string {
    return this.process?.output.slice(-OUTPUT_SHOWN) ?? "";
  }
}

function endOf({ output }: BasaltProcess, { code, signal }: Exit): string {
  return `${code === null ? signal : `exit code ${code}`}\n${output.slice(-OUTPUT_SHOWN)}`;
}
