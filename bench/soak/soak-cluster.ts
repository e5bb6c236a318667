// The cluster of a soak: three nodes with two shards and all ports. Keys keep moving between the shards.
import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, SLOT_COUNT } from "../../src/base/index";
import { AdminClient } from "../../src/cli/index";
import type { Children } from "../children";
import { basaltCluster, grpcAddressOf } from "../cluster/members";
import { RunningCluster } from "../cluster/running-cluster";
import type { MeasuredServer } from "../cluster/running-cluster";
import { createTable } from "../dynamodb/calls";
import { directoryBytes, mappedFileBytes, processUsage, residentBytes, totalUs } from "../measure/index";
import { Questions } from "../questions";
import { portsOf, withAllProtocols } from "../servers/index";
import type { ProtocolPorts, ServerKind } from "../servers/index";
import { TABLE } from "./connections";

/** Replaced values of ordered keys are kept this long. The default would let them grow for half an hour. */
const VERSION_RETENTION = "60s";
const CALL_MS = 30_000;
const POLL_MS = 250;
/** An eighth of the slots, and about a third of the ordered keys. */
const MOVED_KEYS = {
  slots: [{ first: 0, last: SLOT_COUNT / 8 - 1 }],
  ordered: [{ start: Buffer.from("ordered:2"), end: Buffer.from("ordered:5") }],
};

export interface NodeSample {
  readonly residentBytes: number;
  readonly mappedFileBytes: number;
  readonly descriptors: number;
  readonly directoryBytes: number;
  /** Since the node's start. */
  readonly cpuUs: number;
  /** The fields of INFO memory, storage and clients. */
  readonly info: ReadonlyMap<string, string>;
}

export class SoakCluster {
  private target = 1;

  private constructor(private readonly cluster: RunningCluster) {}

  static async start(basalt: ServerKind, dataDir: string, children: Children): Promise<SoakCluster> {
    const kind = await basaltCluster(basalt, ["--shards", "2", "--version-retention", VERSION_RETENTION]);
    const members = await Promise.all(kind.members.map(withAllProtocols));
    const cluster = new SoakCluster(await RunningCluster.start({ ...kind, members }, dataDir, children));
    await createTable(cluster.ports[0]!.dynamodb, TABLE);
    return cluster;
  }

  get ports(): ProtocolPorts[] {
    return this.cluster.members.map(portsOf);
  }

  sample(): Promise<NodeSample[]> {
    return Promise.all(this.cluster.members.map(sampleOf));
  }

  countKeys(): Promise<number> {
    return asking(this.cluster.members[0]!, async (questions) => Number(await questions.ask("DBSIZE")));
  }

  /** Moves some keys to the shard that the last move has taken them from. Resolves when they have arrived. */
  async move(): Promise<void> {
    const admin = new AdminClient({ secret: "", tls: undefined });
    try {
      this.target = 3 - this.target;
      const leader = async (): Promise<string> => grpcAddressOf(await this.cluster.leader());
      const request = { kind: "move", keys: MOVED_KEYS, shard: this.target };
      let job = await admin.call(await leader(), "submitJob", request, CALL_MS);
      const { id } = job;
      while (job.endedMs === 0) {
        await sleep(POLL_MS);
        job = (await admin.call(await leader(), "listJobs", {}, CALL_MS)).jobs.find(
          (each) => each.id === id,
        )!;
      }
      if (job.state !== "done") throw new BasaltError("JOB_FAILED", `A move has failed: ${job.failure}`);
    } finally {
      admin.close();
    }
  }
}

async function asking<T>({ port }: MeasuredServer, ask: (questions: Questions) => Promise<T>): Promise<T> {
  const questions = await Questions.connect(port);
  try {
    return await ask(questions);
  } finally {
    questions.close();
  }
}

async function sampleOf(node: MeasuredServer): Promise<NodeSample> {
  node.assertRunning();
  const info = new Map<string, string>();
  await asking(node, async (questions) => {
    for (const section of ["memory", "storage", "clients"])
      for (const [name, value] of await questions.info(section)) info.set(name, value);
  });
  return {
    residentBytes: residentBytes(node.pid),
    mappedFileBytes: mappedFileBytes(node.pid),
    descriptors: readdirSync(`/proc/${node.pid}/fd`).length,
    directoryBytes: directoryBytes(node.dataDir),
    cpuUs: totalUs(processUsage(node.pid)),
    info,
  };
}
