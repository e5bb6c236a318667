// A node host over the in-memory storage, whose steps a test takes one by one. Its listeners record every call as
// words. This file is shared by the tests of this folder and holds no test.
import { SeededRandom, assert } from "../../../../src/base/primitives/index";
import { NodeHost } from "../../../../src/raft/host/index";
import type { DiskRoom, NodeHostOptions, PeerBatch, RaftGroup } from "../../../../src/raft/host/index";
import type { Message } from "../../../../src/raft/core/index";
import type { LogBatch } from "../../../../src/storage/engine/index";
import { PAYLOAD_HEADER_BYTES, notInMemory, putPayloadHeader } from "../../../../src/storage/engine/index";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { MemoryStorage } from "../../../sim/storage/memory-storage";
import { TestClock, TestScheduler } from "../../database/kv/kv-node";
import { encodeOperation, put } from "../../storage/engine/log-builder";

export const GROUP = 1;

export interface HostNodeOptions extends Partial<NodeHostOptions> {
  readonly voters?: readonly number[];
  readonly groups?: readonly number[];
  readonly fsync?: "always" | "never";
  /** Opens the groups with these voters in place of the stored ones. */
  readonly isRestoring?: boolean;
  /** Of the node's replicas. */
  readonly generation?: number;
  /** For clusters: each node's `diskRoom`. */
  readonly roomOf?: (node: number) => DiskRoom;
}

export class HostNode {
  readonly scheduler = new TestScheduler();
  readonly storage: MemoryStorage;
  readonly host: NodeHost;
  readonly random: SeededRandom;
  readonly groups: RaftGroup[];
  readonly sent: Message[] = [];
  /** Every call of a listener, as words. */
  readonly told: string[] = [];
  /** Number of batches that were submitted to the log thread. */
  logBatches = 0;
  /** Number of batches that were synced in place, on the JavaScript thread. */
  batchesInPlace = 0;
  /** How long a sync in place takes. */
  syncMs = 0;
  /** How often the listeners heard that a sync has ended. */
  logSyncedTimes = 0;
  readonly sentBatches: PeerBatch[] = [];
  readonly clock = new TestClock();
  private hlc = 1;

  constructor(
    readonly disk: MemoryDisk = new MemoryDisk(),
    options: HostNodeOptions = {},
  ) {
    const nodeId = options.nodeId ?? 1;
    const random = new SeededRandom(nodeId);
    this.random = random;
    this.storage = new MemoryStorage(disk, { nodeId, driver: { random }, fsync: options.fsync ?? "always" });
    const submit = this.storage.submitLog.bind(this.storage);
    this.storage.submitLog = (batch: LogBatch): number => {
      this.logBatches++;
      return submit(batch);
    };
    const submitInPlace = this.storage.submitLogInPlace.bind(this.storage);
    this.storage.submitLogInPlace = (batch: LogBatch): boolean => {
      this.clock.monotonic += this.syncMs;
      const isSynced = submitInPlace(batch);
      if (isSynced) this.batchesInPlace++;
      return isSynced;
    };
    this.host = new NodeHost({
      nodeId,
      storage: this.storage,
      scheduler: this.scheduler,
      random,
      clock: this.clock,
      transport: {
        send: (batch) => {
          this.sentBatches.push(batch);
          for (const { message } of batch.messages) this.sent.push(message);
        },
      },
      beforeWaiting: () => this.told.push("waiting"),
      failed: (error) => this.told.push(`host failed: ${error.message}`),
      ...options,
    });
    const { isRestoring, generation, voters = [nodeId] } = options;
    this.groups = (options.groups ?? [GROUP]).map((id) => this.open(id, voters, isRestoring, generation));
  }

  private open(id: number, voters: readonly number[], isRestoring?: boolean, generation?: number): RaftGroup {
    const group = this.host.openGroup(id, voters, isRestoring, generation);
    group.listen({
      leading: (term) => this.told.push(`leading ${term}`),
      yielding: () => this.told.push("yielding"),
      following: () => this.told.push("following"),
      committed: (index) => this.told.push(`committed ${index}`),
      applied: (index) => this.told.push(`applied ${index}`),
      restored: (index) => this.told.push(`restored ${index}`),
      logSynced: () => void this.logSyncedTimes++,
    });
    return group;
  }

  get group(): RaftGroup {
    return this.groups[0]!;
  }

  /** Starts the node and runs it until nothing is pending. A single voter then leads. */
  start(): this {
    this.host.start();
    this.settle();
    return this;
  }

  /** Lets time pass on this node's clocks and runs the timers that become due. */
  pass(ms: number): void {
    this.clock.monotonic += ms;
    this.clock.wall += ms;
    this.scheduler.pass(ms);
  }

  settle(): void {
    do {
      this.scheduler.endTurn();
      this.storage.runAll();
      this.scheduler.endTurn();
    } while (this.storage.pending);
  }

  /** Proposes an empty batch. Returns its index, or 0 if it was refused. */
  propose(term = this.group.status.term, group = this.group): number {
    return group.propose(this.payload(term), term);
  }

  /** Proposes an awaited batch with a value of `valueBytes` and ends the turn. */
  proposeAwaited(group = this.group, valueBytes = 0): void {
    const { term } = group.status;
    group.propose(this.payload(term, valueBytes), term, true);
    this.scheduler.endTurn();
  }

  /** Proposes a row. Returns its index, or 0 if it was refused. */
  write(key: string, value: string): number {
    const { term } = this.group.status;
    return this.group.propose(this.payloadOf(term, [encodeOperation(put(`\u0020${key}`, value))]), term);
  }

  read(key: string): string | null {
    const value = this.storage.get(GROUP, `\u0020${key}`, "anywhere");
    assert(value !== notInMemory, "a read that may block is answered");
    return value;
  }

  /** One fragment of a batch without operations. */
  fragment(term: number, fragment: number, flags: number): Buffer {
    return this.payload(term, 0, flags, fragment);
  }

  /** A batch without operations, or with one put of `valueBytes`. */
  payload(term: number, valueBytes = 0, flags = 0, fragment = 0): Buffer {
    const operations = valueBytes === 0 ? [] : [encodeOperation(put("\u0020k", "v".repeat(valueBytes)))];
    return this.payloadOf(term, operations, flags, fragment);
  }

  private payloadOf(term: number, operations: readonly Buffer[], flags = 0, fragment = 0): Buffer {
    const payload = Buffer.concat([Buffer.alloc(PAYLOAD_HEADER_BYTES), ...operations]);
    // Clock values must rise along the log: from term to term, and within the term of a leader.
    const hlcMs = term * 1_000_000 + this.hlc++;
    putPayloadHeader(payload, 0, {
      flags,
      term,
      routeEpoch: 0,
      hlcMs,
      hlcCounter: 0,
      operationCount: operations.length,
      fragment,
    });
    return payload;
  }

  takeTold(): string[] {
    return this.told.splice(0);
  }

  takeSent(): Message[] {
    return this.sent.splice(0);
  }
}
