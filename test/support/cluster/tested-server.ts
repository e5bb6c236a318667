// The server of tests that must hold for one node and for a cluster. With BASALT_TEST_NODES=3, it is the node that leads group 1.
import { BasaltProcess, temporaryDirectory } from "../processes/basalt-process";
import { ProcessCluster } from "./process-cluster";

const NODES = Number(process.env["BASALT_TEST_NODES"] ?? 1);
/** A cluster has replicas, and each node has settings of its own. So a few replies must differ from those of a single redis-server. */
export const IS_CLUSTER = NODES > 1;
const SHARDS = Number(process.env["BASALT_SHARDS"] ?? 1);
export const IS_SHARDED = SHARDS > 1;

export class TestedServer {
  private constructor(
    private process: BasaltProcess,
    private readonly startAgain: () => Promise<BasaltProcess>,
    private readonly removeRest: () => Promise<void> | void,
  ) {}

  /** `flags` is asked at each start. */
  static async start(flags: () => readonly string[] = () => []): Promise<TestedServer> {
    if (!IS_CLUSTER) {
      const { path, remove } = temporaryDirectory("tested");
      const start = (): Promise<BasaltProcess> => BasaltProcess.start({ directory: path, flags: flags() });
      return new TestedServer(await start(), start, remove);
    }
    const cluster = await ProcessCluster.found({ size: NODES, shards: SHARDS, flagsOf: flags });
    let node = 0;
    const settled = async (): Promise<BasaltProcess> => {
      await cluster.keepLeadersApart();
      node = await cluster.leader();
      return cluster.processOf(node);
    };
    const startAgain = (): Promise<BasaltProcess> => cluster.start(node).then(settled);
    return new TestedServer(await settled(), startAgain, () => cluster.close());
  }

  /** The process to which clients connect. */
  get node(): BasaltProcess {
    return this.process;
  }

  get redisPort(): number {
    return this.process.redisPort;
  }

  /** Call this when `node` has ended. */
  async restart(): Promise<void> {
    this.process = await this.startAgain();
  }

  /** Kills all processes and deletes their data. */
  async close(): Promise<void> {
    await this.process.kill();
    await this.removeRest();
  }
}
