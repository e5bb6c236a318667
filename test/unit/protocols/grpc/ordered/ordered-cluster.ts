// Ordered keys on three nodes in memory. The keys before "b" belong to group 1, those before "c" to group 2, and the rest to group 3.
// Node n leads group n at first. This file is shared by tests and holds no test.
import { OrderedStore } from "../../../../../src/protocols/grpc/ordered/index";
import type {
  Done,
  KeyError,
  OrderedKeys,
  ScanRequest,
} from "../../../../../src/protocols/grpc/ordered/index";
import type { OrderedRoutes } from "../../../../../src/protocols/grpc/ordered/ranges";
import type { Result } from "../../../../../src/protocols/grpc/ordered/call";
import { assert } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import type { OperationRunner, Operations } from "../../../../../src/database/dispatch/index";
import { onlyGroupOf } from "../../../../../src/database/dispatch/operations/targets";
import { notInMemory } from "../../../../../src/storage/engine/index";
import { OperationCluster } from "../../../database/dispatch/operations/operation-cluster";
import { TICK_MS } from "../../../raft/host/host-cluster";

export const RETENTION_MS = 60_000;
export const TRANSACTION_LIFE_MS = 120_000;
const GROUPS = [1, 2, 3];
const ROUTES: OrderedRoutes = {
  groups: GROUPS,
  ranges: [
    { start: "", end: "am", group: 1 },
    { start: "am", end: "b", group: 1 },
    { start: "b", end: "c", group: 2 },
    { start: "c", end: "", group: 3 },
  ],
};

export type Request<V> = (keys: OrderedKeys, deadlineMs: number, done: Done<V>) => void;

export class OrderedCluster extends OperationCluster {
  store: OrderedStore;
  /** The names of all operations that were run. */
  readonly ran: string[] = [];

  constructor() {
    super();
    for (const { server } of this.redis.nodes.values()) {
      server.placement.groupOfOrderedKey = (key) =>
        ROUTES.ranges.findLast(({ start }) => start <= key)!.group;
    }
    this.store = this.newStore(RETENTION_MS);
  }

  newStore(retentionMs: number): OrderedStore {
    const { clock, scheduler, storage } = this.redis.node(1).host;
    return new OrderedStore({
      clock,
      scheduler,
      storage,
      runner: {
        run: this.runOnLeader,
        register: this.register,
        awaitRoutes: (resume) => this.runners.get(1)!.awaitRoutes(resume),
      },
      routes: () => ROUTES,
      ledGroups: () => GROUPS,
      retentionMs,
      transactionLifeMs: TRANSACTION_LIFE_MS,
      rowsPerSecond: 1e6,
    });
  }

  /** An operation that meets a handover is forwarded. A further store has the same operations. */
  private readonly register: Operations["register"] = (operation) => {
    for (const runner of this.runners.values())
      if (!runner["registered"].has(operation.name)) runner.register(operation);
  };

  /** Input and output pass through their codec, as they do between nodes. */
  private readonly runOnLeader: OperationRunner["run"] = (operation, input, options, done) => {
    const { codec, name } = operation;
    const group = onlyGroupOf(operation.targets(input), this.redis.node(1).server.placement) ?? 1;
    this.ran.push(name);
    return this.runners
      .get(this.leaderOf(group))!
      .run(operation, codec.decodeInput(codec.encodeInput(input)), options, (outcome) =>
        done(
          outcome.kind === "done"
            ? { ...outcome, value: codec.decodeOutput(codec.encodeOutput(outcome.value)) }
            : outcome,
        ),
      );
  };

  private leaderOf(group: number): number {
    return GROUPS.find((node) => this.evaluator(node, group).available) ?? 1;
  }

  begin<V>(request: Request<V>): { result: Result<V> | undefined } {
    const call: { result: Result<V> | undefined } = { result: undefined };
    request(this.store.keys, this.redis.node(1).host.clock.monotonicMs() + 60_000, (result) => {
      assert(call.result === undefined, "a call has one result");
      call.result = result;
    });
    return call;
  }

  /** Lets time pass until the call has its result. */
  finish<V>(call: { result: Result<V> | undefined }): Result<V> {
    this.redis.settle();
    for (let tick = 0; tick < 1000 && call.result === undefined; tick++) this.redis.pass(TICK_MS);
    assert(call.result !== undefined, "the call ends");
    return call.result;
  }

  /** The value, or the reason why there is none, such as "refused: locked". */
  ask<V>(request: Request<V>): V | string {
    const result = this.finish(this.begin(request));
    if (result.kind === "done") return result.value;
    return result.kind === "unknown" ? result.kind : `${result.kind}: ${result.reason}`;
  }

  write(key: ByteString, value: ByteString | null): string | undefined {
    return this.ask<undefined>((keys, ...rest) => keys.write({ key, value }, ...rest));
  }

  get(key: ByteString, at = 0n): string | null {
    return this.ask<string | null>((keys, ...rest) => keys.get({ key, at }, ...rest));
  }

  latestCommit(key: ByteString): bigint | string | null {
    return this.ask<bigint | null>((keys, ...rest) => keys.latestCommit(key, ...rest));
  }

  /** "key=value" for each entry. */
  scan(request: Partial<ScanRequest> = {}): readonly string[] | string {
    const wanted = { start: "", end: "", limit: 10_000, ...request };
    const entries = this.ask<readonly { key: string; value: string }[]>((keys, ...rest) =>
      keys.scan(wanted, ...rest),
    );
    return typeof entries === "string" ? entries : entries.map(({ key, value }) => `${key}=${value}`);
  }

  timestamp(): bigint {
    const time = this.ask<bigint>((keys, ...rest) => keys.timestamp(...rest));
    assert(typeof time === "bigint", `there is a timestamp, not ${time}`);
    return time;
  }

  /** The reasons of the errors. */
  preWrite(
    start: bigint,
    changes: Readonly<Record<ByteString, ByteString | null>>,
    lockTtlMs = 0,
  ): readonly string[] | string {
    const mutations = Object.entries(changes).map(([key, value]) => ({ key, value }));
    return reasonsOf(this.ask((keys, ...rest) => keys.preWrite({ start, mutations, lockTtlMs }, ...rest)));
  }

  commit(start: bigint, ...named: readonly ByteString[]): readonly string[] | string {
    return reasonsOf(this.ask((keys, ...rest) => keys.commit({ start, keys: named }, ...rest)));
  }

  rollback(start: bigint): string | undefined {
    return this.ask<undefined>((keys, ...rest) => keys.rollback({ start }, ...rest));
  }

  /** Sets the wall clocks of all nodes ahead. */
  jump(ms: number): void {
    for (const { host } of this.redis.nodes.values()) host.clock.wall += ms;
  }

  /** Lets the collector make one pass. */
  collect(): void {
    this.store.start();
    this.redis.pass(RETENTION_MS / 4 + 40 * TICK_MS);
    this.store.stop();
  }

  /** How many rows all groups have in a key space. */
  rowsIn(space: number): number {
    this.redis.pass(4 * TICK_MS);
    const range = {
      lower: String.fromCharCode(space),
      upper: String.fromCharCode(space + 1),
      maxRows: 1e5,
      maxBytes: 1e8,
    };
    return GROUPS.reduce((sum, group) => {
      const page = this.redis.node(group).host.storage.scan(group, range, "anywhere");
      assert(page !== notInMemory, "a read that may block is answered");
      return sum + page.keys.length;
    }, 0);
  }
}

function reasonsOf(errors: readonly KeyError[] | string): readonly string[] | string {
  return typeof errors === "string" ? errors : errors.map(({ reason }) => reason);
}
