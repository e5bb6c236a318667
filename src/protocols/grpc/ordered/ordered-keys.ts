// Ordered, versioned keys as one node offers them. This is all that the gRPC services and the simulator use.
//
// Each method checks its request, and calls `done` exactly once unless it is cancelled. It may do so before it returns. Keys and
// values are byte strings, and timestamps have all their 64 bits. The caller checks rights.
import type { ByteString } from "../../../base/primitives/index";
import type { OperationRunner } from "../../../database/dispatch/index";
import { Call, refusal } from "./call";
import type { Cancellable, Done, Refusal } from "./call";
import { DEFAULT_LOCK_TTL_MS, TRANSACTION_LIFE_MS } from "./limits";
import { fitsTransaction } from "./operations/client-transactions";
import type { Verdict } from "./operations/client-transactions";
import type { Entry } from "./operations/scan-page";
import type { Mutation } from "./operations/single-keys";
import {
  LOCKED,
  NO_MUTATIONS,
  NO_START,
  READ_REFUSALS,
  TRANSACTION_TOO_LARGE,
  badGroup,
  badKey,
  badMutation,
  badScan,
  errorsOf,
} from "./refusals";
import type { KeyError } from "./refusals";
import { Scan } from "./scan";
import type { ScanRequest, ScanSurroundings } from "./scan";
import { latestClock, uniqueTimestamp } from "./snapshots";
import { ZERO_TIME, numberOf, timestampOf } from "./timestamps";

export interface OrderedKeysOptions extends ScanSurroundings {
  readonly runner: OperationRunner;
}

export interface GetRequest {
  readonly key: ByteString;
  /** Absent or 0 reads the current value. */
  readonly at?: bigint;
  /** If not 0, a key of any other group counts as absent. */
  readonly group?: number;
}

export interface TransactionName {
  /** From `timestamp`. */
  readonly start: bigint;
  /** All calls of a transaction must name the same user. */
  readonly user?: ByteString;
}

export interface PreWriteRequest extends TransactionName {
  /** If a key appears twice, the later mutation counts. */
  readonly mutations: readonly Mutation[];
  /** Absent or 0 stands for 30 seconds. */
  readonly lockTtlMs?: number;
}

export interface CommitRequest extends TransactionName {
  /** Some or all of the prewritten keys. */
  readonly keys: readonly ByteString[];
}

/** All deadlines are monotonic. */
export class OrderedKeys {
  constructor(private readonly options: OrderedKeysOptions) {}

  /** Sets a key, or deletes it. */
  write(mutation: Mutation, deadlineMs: number, done: Done<undefined>): Cancellable {
    const { operations } = this.options;
    const call = this.begin(deadlineMs, done, badMutation(mutation));
    call.run(mutation.value === null ? operations.delete : operations.put, mutation, (written, index) => {
      if (written === "locked") call.fail(LOCKED);
      else call.answer(undefined, index);
    });
    return call;
  }

  /** The value is null if the key is absent. */
  get(
    { key, at = 0n, group = 0 }: GetRequest,
    deadlineMs: number,
    done: Done<ByteString | null>,
  ): Cancellable {
    const call = this.begin(deadlineMs, done, badKey(key) ?? badGroup(group, this.groups));
    const input = { key, group, at: timestampOf(at), isClients: true };
    call.run(this.options.operations.get, input, ({ status, value }) => {
      if (status === "read") call.answer(value);
      else call.fail(READ_REFUSALS[status]);
    });
    return call;
  }

  /**
   * When a key was last written or deleted; null if never, or if its deletion has been collected. For the empty key: a time that is
   * not before any acknowledged write.
   */
  latestCommit(key: ByteString, deadlineMs: number, done: Done<bigint | null>): Cancellable {
    const call = this.begin(deadlineMs, done, key === "" ? undefined : badKey(key));
    const answer = (time: ByteString): void => call.answer(time === ZERO_TIME ? null : numberOf(time));
    if (key === "") latestClock(call, this.options, answer);
    else call.run(this.options.operations.latestCommit, key, answer);
    return call;
  }

  /** Fewer entries than the limit mean that the range has no more. */
  scan(request: ScanRequest, deadlineMs: number, done: Done<readonly Entry[]>): Cancellable {
    const problem = badScan(request, request.limit) ?? badGroup(request.group ?? 0, this.groups);
    const call = this.begin(deadlineMs, done, problem);
    if (!call.isOver) new Scan(this.options, request, call).begin();
    return call;
  }

  /** A time after all acknowledged writes and before all later ones. No two calls get the same. */
  timestamp(deadlineMs: number, done: Done<bigint>): Cancellable {
    const call = this.begin(deadlineMs, done, undefined);
    uniqueTimestamp(call, this.options, (time) => call.answer(numberOf(time)));
    return call;
  }

  /** Locks the keys and stores their changes. With any error, it has done so for none of them. */
  preWrite(request: PreWriteRequest, deadlineMs: number, done: Done<readonly KeyError[]>): Cancellable {
    const { start, user = "", lockTtlMs = 0 } = request;
    const byKey = new Map(request.mutations.map((mutation) => [mutation.key, mutation]));
    const problem =
      badTransaction(start, [...byKey.keys()]) ??
      (byKey.size === 0 ? NO_MUTATIONS : request.mutations.map(badMutation).find(Boolean));
    const call = this.begin(deadlineMs, done, problem);
    const mutations = [...byKey.values()];
    const { preWrite, preDelete } = this.options.operations;
    const ttlMs = Math.min(lockTtlMs === 0 ? DEFAULT_LOCK_TTL_MS : lockTtlMs, TRANSACTION_LIFE_MS);
    call.run(
      mutations.every(({ value }) => value === null) ? preDelete : preWrite,
      { start: timestampOf(start), user, lockTtlMs: ttlMs, mutations },
      (verdict, index) => answerWithErrors(call, verdict, index),
    );
    return call;
  }

  /** Without errors, all prewritten changes have taken effect at one time. It may be repeated. */
  commit(
    { start, user = "", keys }: CommitRequest,
    deadlineMs: number,
    done: Done<readonly KeyError[]>,
  ): Cancellable {
    const unique = [...new Set(keys)];
    const call = this.begin(deadlineMs, done, badTransaction(start, unique));
    call.run(
      this.options.operations.commit,
      { start: timestampOf(start), user, keys: unique },
      (verdict, index) => answerWithErrors(call, verdict, index),
    );
    return call;
  }

  /** When it is done, the transaction can never commit. It may be repeated. */
  rollback({ start, user = "" }: TransactionName, deadlineMs: number, done: Done<undefined>): Cancellable {
    const call = this.begin(deadlineMs, done, badTransaction(start, []));
    call.run(this.options.operations.rollback, { start: timestampOf(start), user }, (verdict, index) => {
      const errors = errorsOf(verdict);
      if ("kind" in errors) call.fail(errors);
      else if (errors[0] !== undefined) call.fail(refusal("alreadyCommitted", errors[0].message));
      else call.answer(undefined, index);
    });
    return call;
  }

  private readonly groups = (): readonly number[] => this.options.routes().groups;

  /** If the request must not run, the call is over already, and runs nothing. */
  private begin<V>(deadlineMs: number, done: Done<V>, problem: Refusal | undefined): Call<V> {
    const call = new Call(this.options.runner, deadlineMs, done);
    if (problem !== undefined) call.fail(problem);
    return call;
  }
}

function badTransaction(start: bigint, keys: readonly ByteString[]): Refusal | undefined {
  if (start === 0n) return NO_START;
  return keys.map(badKey).find(Boolean) ?? (fitsTransaction(keys) ? undefined : TRANSACTION_TOO_LARGE);
}

function answerWithErrors(call: Call<readonly KeyError[]>, verdict: Verdict, index: number): void {
  const errors = errorsOf(verdict);
  if ("kind" in errors) call.fail(errors);
  else call.answer(errors, index);
}
