// Several host nodes over in-memory storage, connected by a network that a test can cut. Time passes for all nodes
// together or for one alone. Only the hosts' own seeded timeouts are random. This file is shared by the tests of this
// folder and holds no test.
import { assert } from "../../../../src/base/primitives/index";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { HostNode } from "./host-node";
import type { HostNodeOptions } from "./host-node";

export const TICK_MS = 50;
/** The election timeout, ten ticks. */
export const ELECTION_MS = 500;

export class HostCluster {
  readonly nodes = new Map<number, HostNode>();
  /** Batches on their way between nodes, oldest first. */
  wire: PeerBatch[] = [];
  /** All batches that were sent since a test last emptied this list. */
  sent: PeerBatch[] = [];
  /** Connections that are cut, as "from-to". */
  private readonly cuts = new Set<string>();
  /** Called for each batch that arrives. Returns false to lose it. */
  arrives: (batch: PeerBatch) => boolean = () => true;

  constructor(
    readonly voters: readonly number[] = [1, 2, 3],
    private readonly options: HostNodeOptions = {},
  ) {
    for (const id of voters) this.add(id);
  }

  /** Starts a node with the group's first voters, whether or not it is one of them. */
  add(id: number, disk = new MemoryDisk(), generation = 0): HostNode {
    const { roomOf } = this.options;
    const node = new HostNode(disk, {
      ...this.options,
      ...(roomOf !== undefined && { diskRoom: roomOf(id) }),
      nodeId: id,
      generation,
      voters: this.voters,
      transport: {
        send: (batch) => {
          this.sent.push(batch);
          this.wire.push(batch);
        },
      },
    });
    const [other] = this.nodes.values();
    if (other !== undefined) node.clock.wall = other.clock.wall;
    this.nodes.set(id, node);
    node.host.start();
    return node;
  }

  /** Ends the process as `kill -9` does and starts another one on its disk. */
  restart(id: number): HostNode {
    const old = this.node(id);
    old.host.stop();
    old.storage.crash(old.random, { kind: "kill" });
    this.wire = this.wire.filter(({ from }) => from !== id);
    const node = this.add(id, old.disk);
    node.clock.wall = old.clock.wall;
    return node;
  }

  node(id: number): HostNode {
    const node = this.nodes.get(id);
    assert(node !== undefined, "the node exists");
    return node;
  }

  /** Cuts all connections between `id` and the other nodes, in both directions. */
  isolate(id: number): void {
    for (const other of this.nodes.keys()) {
      if (other !== id) this.cut(id, other).cut(other, id);
    }
  }

  cut(from: number, to: number): this {
    this.cuts.add(`${from}-${to}`);
    return this;
  }

  heal(): void {
    this.cuts.clear();
  }

  /** Delivers all batches and runs all nodes until nothing is left to do. */
  settle(): void {
    for (let rounds = 0; rounds < 1000; rounds++) {
      for (const node of this.nodes.values()) node.settle();
      if (this.wire.length === 0) return;
      this.deliver();
    }
    assert(false, "the cluster comes to rest");
  }

  /** Delivers the batches that are on their way now, without ending any turn. */
  deliver(): void {
    for (const batch of this.wire.splice(0)) {
      if (!this.cuts.has(`${batch.from}-${batch.to}`) && this.arrives(batch))
        this.nodes.get(batch.to)?.host.receive(batch);
    }
  }

  /** Lets time pass for all nodes, tick by tick, and settles the cluster after each one. */
  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      for (const node of this.nodes.values()) node.pass(TICK_MS);
      this.settle();
    }
  }

  get leaders(): HostNode[] {
    return [...this.nodes.values()].filter((node) => node.group.status.leading);
  }

  /** Lets time pass until one node leads and the others know it. */
  elect(): HostNode {
    for (let ticks = 0; ticks < 200; ticks++) {
      const [leader] = this.leaders;
      if (leader !== undefined) {
        this.pass(4 * TICK_MS);
        return leader;
      }
      this.pass(TICK_MS);
    }
    throw new Error("nobody was elected");
  }

  /** Makes node `id` the leader, by a transfer if necessary. */
  lead(id: number): HostNode {
    let leader = this.elect();
    if (leader !== this.node(id)) {
      leader.group.transferLeadership(id);
      this.pass(ELECTION_MS);
      leader = this.node(id);
    }
    assert(leader.group.status.leading, "the transfer has succeeded");
    return leader;
  }
}
