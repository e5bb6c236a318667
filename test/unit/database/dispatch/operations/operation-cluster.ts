// Three nodes with three groups, a runner on each node, and small operations on versioned keys. Node n leads group n at first. Ordered
// keys that begin with "a", "b" and "c" belong to groups 1, 2 and 3. This file is shared by tests and holds no test.
import { assert, bytesOf } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import { Operations } from "../../../../../src/database/dispatch/index";
import type { Operation, Outcome, Rows, Target } from "../../../../../src/database/dispatch/index";
import type { RunOptions } from "../../../../../src/database/dispatch/operations/operation";
import { allReady, isLater, loaded } from "../../../../../src/database/kv/index";
import type { Evaluator, HlcTime, Steps } from "../../../../../src/database/kv/index";
import { COMMIT_TIME, Space } from "../../../../../src/storage/engine/index";
import { newShardedCluster } from "../../../protocols/redis/redis-cluster";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";

export interface Call<Out> {
  outcome: Outcome<Out> | undefined;
  cancel(): void;
}

export class OperationCluster {
  readonly redis = newShardedCluster();
  readonly runners = new Map<number, Operations>();
  /** Ordered keys that have moved, and their groups. */
  readonly moved = new Map<ByteString, number>();
  private readonly started: Operation<void, unknown>[] = [];

  constructor() {
    for (const [id, { server, host, disk, forwarder, receiver }] of this.redis.nodes) {
      const { placement, coordinator, leaderWaits } = server;
      placement.groupOfOrderedKey = (key) => this.moved.get(key) ?? "abc".indexOf(key.charAt(0)) + 1;
      const { clock, scheduler } = host;
      const forwarding = { leaderWaits, forwarder, receipts: receiver.receipts };
      const runner = new Operations({
        placement,
        coordinator: coordinator!,
        clock,
        scheduler,
        disks: disk,
        ...forwarding,
      });
      for (const kind of ["read", "write", "remove"] as const) runner.register(this.named(kind));
      receiver.operations = runner;
      this.runners.set(id, runner);
    }
  }

  private named(kind: Operation<void, void>["kind"]): Operation<number, unknown> {
    const { codec } = getting() as Operation<void, unknown>;
    return {
      name: kind,
      kind,
      codec: { ...codec, encodeInput: (number) => Buffer.from(String(number)), decodeInput: Number },
      targets: (number) => this.started[number]!.targets(),
      run: (rows, number) => this.started[number]!.run(rows),
    };
  }

  evaluator(node: number, group = node): Evaluator {
    return this.redis.node(node).evaluators[group - 1]!;
  }

  start<Out>(
    node: number,
    operation: Operation<void, Out>,
    {
      consistency = "strong",
      timeoutMs = 60_000,
    }: { consistency?: RunOptions["consistency"]; timeoutMs?: number } = {},
  ): Call<Out> {
    // All operations of a kind have the same name. Their input names the one that another node has to run.
    const number = this.started.push(operation) - 1;
    const deadlineMs = this.redis.node(node).host.clock.monotonicMs() + timeoutMs;
    const call: Call<Out> = { outcome: undefined, cancel: () => run.cancel() };
    const run = this.runners
      .get(node)!
      .run(
        this.named(operation.kind) as Operation<number, Out>,
        number,
        { consistency, deadlineMs },
        (outcome) => {
          assert(call.outcome === undefined, "an operation has one outcome");
          call.outcome = outcome;
        },
      );
    return call;
  }

  /** Lets time pass until the call has its outcome. */
  outcomeOf<Out>(call: Call<Out>): Outcome<Out> | undefined {
    for (let ms = 0; ms < 20 * ELECTION_MS && call.outcome === undefined; ms += TICK_MS)
      this.redis.pass(TICK_MS);
    return call.outcome;
  }

  run<Out>(node: number, operation: Operation<void, Out>): Out {
    const outcome = this.outcomeOf(this.start(node, operation));
    assert(outcome?.kind === "done", `the operation ended as ${JSON.stringify(outcome)}`);
    return outcome.value;
  }

  handOver(group: number, from: number, to: number): void {
    this.redis.node(from).host.groups[group - 1]!.transferLeadership(to);
    this.redis.pass(2 * ELECTION_MS);
    assert(this.evaluator(to, group).available, "the handover has succeeded");
  }
}

export function operationOf<Out>(
  kind: Operation<void, Out>["kind"],
  targets: readonly Target[],
  run: (rows: Rows) => Steps<Out>,
): Operation<void, Out> {
  const codec = {
    encodeInput: () => Buffer.alloc(0),
    decodeInput: () => undefined,
    encodeOutput: (output: Out) => Buffer.from(JSON.stringify([output])),
    decodeOutput: (bytes: Buffer) => (JSON.parse(bytes.toString()) as [Out])[0],
  };
  return { name: kind, kind, codec, targets: () => targets, run };
}

export interface Version {
  readonly time: HlcTime;
  readonly value: ByteString;
}

export function headOf(key: ByteString): ByteString {
  return String.fromCharCode(Space.ordered) + key;
}

export function headsOf(...keys: readonly ByteString[]): Target[] {
  return keys.map((key) => ({ row: headOf(key) }));
}

export function versionOf(row: ByteString): Version {
  const bytes = bytesOf(row);
  return { time: { ms: bytes.readUIntBE(1, 6), counter: bytes.readUInt16BE(7) }, value: row.slice(9) };
}

export function putHead(rows: Rows, key: ByteString, value: ByteString): void {
  rows.put(headOf(key), `\x01${COMMIT_TIME}${value}`);
}

export function* readHeads(rows: Rows, keys: readonly ByteString[]): Steps<(Version | null)[]> {
  const heads = yield* loaded(() => allReady(keys.map((key) => rows.get(headOf(key)))));
  return heads.map((row) => (row === null ? null : versionOf(row)));
}

export function getting(...keys: readonly ByteString[]): Operation<void, (Version | null)[]> {
  return operationOf("read", headsOf(...keys), (rows) => readHeads(rows, keys));
}

/** Writes without reading. */
export function putting(values: Readonly<Record<ByteString, ByteString>>): Operation<void, void> {
  return operationOf("write", headsOf(...Object.keys(values)), function* (rows) {
    yield "pause";
    for (const [key, value] of Object.entries(values)) putHead(rows, key, value);
  });
}

/** Adds to numbers. A missing key counts as 0. */
export function adding(amounts: Readonly<Record<ByteString, number>>): Operation<void, void> {
  const keys = Object.keys(amounts);
  return operationOf("write", headsOf(...keys), function* (rows) {
    const heads = yield* readHeads(rows, keys);
    keys.forEach((key, at) => putHead(rows, key, String(Number(heads[at]?.value ?? 0) + amounts[key]!)));
  });
}

/** The keys of a group whose heads were written at or before a time. */
export function scanningAt(group: number, time: HlcTime): Operation<void, ByteString[]> {
  return operationOf("read", [{ group }], function* (rows) {
    yield* rows.closeTime(time);
    const upper = String.fromCharCode(Space.ordered + 1);
    const { keys, values } = yield* loaded(() =>
      rows.scan(headOf(""), upper, { maxRows: 100, maxBytes: 1000 }),
    );
    return keys.filter((_, at) => !isLater(versionOf(values[at]!).time, time)).map((key) => key.slice(1));
  });
}

export function valuesOf(versions: readonly (Version | null)[]): (ByteString | null)[] {
  return versions.map((version) => version?.value ?? null);
}
