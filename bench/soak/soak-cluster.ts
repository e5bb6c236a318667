// The cluster of a soak: three nodes with two shards and all ports. Keys keep moving between the shards.
import { readdirSync } from "node:fs";
import { SLOT_COUNT } from "../../src/base/primitives/index";
import { createTable } from "../dynamodb/calls";
import type { Rig } from "../harness/index";
import { directoryBytes, mappedFileBytes, processUsage, residentBytes, totalUs } from "../measure/index";
import { PROTOCOL_PORTS, asking, portsOf } from "../servers/index";
import type { ProtocolPorts, RunningCluster, ServerKind, ServerProcess } from "../servers/index";
import { TABLE } from "./connections";

/** Replaced values of ordered keys are kept this long. The default would let them grow for half an hour. */
const VERSION_RETENTION = "60s";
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

  static async start(rig: Rig, basalt: ServerKind): Promise<SoakCluster> {
    const flags = ["--shards", "2", "--version-retention", VERSION_RETENTION];
    const cluster = new SoakCluster(await rig.cluster({ flags, ports: PROTOCOL_PORTS }, basalt));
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
    return asking(this.cluster.ports[0]!, async (questions) => Number(await questions.ask("DBSIZE")));
  }

  /** Moves some keys to the shard that the last move has taken them from. Resolves when they have arrived. */
  async move(): Promise<void> {
    this.target = 3 - this.target;
    await this.cluster.runJob({ kind: "move", keys: MOVED_KEYS, shard: this.target });
  }
}

async function sampleOf(node: ServerProcess): Promise<NodeSample> {
  node.assertRunning();
  const info = new Map<string, string>();
  await asking(node.port, async (questions) => {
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
