// Runs steps that touch other systems, and undoes them in reverse order if one fails.
//
//   running ──▶ completed
//      └──▶ compensating ──▶ compensated
//
// The progress is saved after each step and each compensation. A crash between the two makes the next runner repeat that one.
import { BasaltError, messageOf } from "./errors";
import { SagaLease } from "./saga-lease";
import { SagaStore, hasEnded } from "./saga-store";
import type { Claim, SagaClient, SagaRecord, SagaStatus } from "./saga-store";
import { checkedMs } from "./waiting";

export interface SagaContext<Input> {
  readonly id: string;
  readonly input: Input;
  /** What the finished steps have returned, by their names, after a round trip through JSON. */
  readonly results: Readonly<Record<string, unknown>>;
  /** The same in every try of this step. Give it to the other system, so that it can recognize a repetition. */
  readonly idempotencyKey: string;
  /** Grows with every runner of this saga, so another system can refuse an earlier runner. */
  readonly fence: number;
  /** Aborts if the caller does, or if this runner loses the saga. */
  readonly signal: AbortSignal;
}

export interface SagaStep<Input> {
  readonly name: string;
  run(context: SagaContext<Input>): unknown;
  /** Also called for a step that may or may not have taken effect. `results` then has no entry for it. */
  compensate?(context: SagaContext<Input>): unknown;
}

export interface SagaDefinition<Input> {
  readonly name: string;
  readonly steps: readonly SagaStep<Input>[];
  /** What the next runner does with a saga whose runner has stopped. Default: `resume`. */
  readonly afterCrash?: "resume" | "compensate";
  /** After this time without a sign of life, another runner may take the saga. Default: 30 seconds. */
  readonly leaseMs?: number;
  /** For how long a saga that has ended is remembered. Default: a week. */
  readonly keepMs?: number;
}

export interface SagaState {
  readonly id: string;
  readonly status: SagaStatus;
  readonly results: Readonly<Record<string, unknown>>;
  /** Why the saga is compensated. */
  readonly error: string | undefined;
}

export interface SagaOptions {
  /** Stops the runner as a crash would. The saga stays unfinished. */
  readonly signal?: AbortSignal | undefined;
}

export interface Recovery {
  readonly ended: readonly SagaState[];
  /** These stay unfinished, for example because a compensation has thrown. */
  readonly failed: readonly { readonly id: string; readonly error: unknown }[];
}

const LEASE_MS = 30_000;
const KEEP_MS = 7 * 24 * 3600 * 1000;

export function saga<Input = void>(client: SagaClient, definition: SagaDefinition<Input>): Saga<Input> {
  return new Saga(client, definition);
}

export class Saga<Input> {
  private readonly names: readonly string[];
  private readonly leaseMs: number;
  private readonly keepMs: number;

  constructor(
    private readonly client: SagaClient,
    private readonly definition: SagaDefinition<Input>,
  ) {
    const { name, steps, afterCrash = "resume", leaseMs = LEASE_MS, keepMs = KEEP_MS } = definition;
    if (!/^[\w.-]+$/.test(name)) throw new TypeError("A saga's name has letters, digits, `.`, `-` and `_`.");
    if (afterCrash !== "resume" && afterCrash !== "compensate")
      throw new TypeError('afterCrash must be "resume" or "compensate".');
    this.names = steps.map((step) => step.name);
    if (new Set(this.names).size < steps.length) throw new TypeError("Each step needs a name of its own.");
    if (!Number.isSafeInteger(keepMs) || keepMs < 1)
      throw new RangeError("keepMs must be a positive integer.");
    this.leaseMs = checkedMs("leaseMs", leaseMs, 100);
    this.keepMs = keepMs;
  }

  /** Begins the saga with this id, or continues it with its first input. If it has ended, nothing runs again. */
  async run(id: string, input: Input, { signal }: SagaOptions = {}): Promise<SagaState> {
    if (typeof id !== "string" || id === "")
      throw new TypeError("A saga's id must be a string that is not empty.");
    const first = {
      format: 1,
      status: "running",
      steps: this.names,
      input,
      results: {},
      position: 0,
    } as const;
    const state = await this.take(id, first, signal);
    if (state !== undefined) return state;
    throw new BasaltError("SAGA_BUSY", `Another runner has the saga ${id}.`, { outcome: "notRun" });
  }

  /** Finishes, one after another, all sagas of this name that have no runner. */
  async recover({ signal }: SagaOptions = {}): Promise<Recovery> {
    const recovery = { ended: [] as SagaState[], failed: [] as Recovery["failed"][number][] };
    for (const id of await SagaStore.openIds(this.client, this.definition.name, signal)) {
      try {
        const state = await this.take(id, undefined, signal);
        if (state !== undefined) recovery.ended.push(state);
      } catch (error) {
        signal?.throwIfAborted();
        recovery.failed.push({ id, error });
      }
    }
    return recovery;
  }

  /** undefined if the saga has never begun, or is forgotten. */
  async state(id: string, { signal }: SagaOptions = {}): Promise<SagaState | undefined> {
    const record = await new SagaStore(this.client, this.definition.name, id).read(signal);
    return record && stateOf(id, record);
  }

  private async take(id: string, first?: SagaRecord, signal?: AbortSignal): Promise<SagaState | undefined> {
    const store = new SagaStore(this.client, this.definition.name, id);
    const askedMs = performance.now();
    const claim = await store.claim(first, this.leaseMs, signal);
    if (typeof claim === "string") return undefined;
    if (hasEnded(claim.record)) return stateOf(id, claim.record);
    const lease = new SagaLease(store, this.leaseMs, askedMs, signal);
    try {
      return stateOf(id, await this.finish(id, claim, store, lease));
    } catch (error) {
      await lease.release();
      throw error;
    } finally {
      lease.stop();
    }
  }

  private async finish(id: string, claim: Claim, store: SagaStore, lease: SagaLease): Promise<SagaRecord> {
    const { name, steps, afterCrash } = this.definition;
    const { fence } = claim;
    let { record } = claim;
    if (JSON.stringify(record.steps) !== JSON.stringify(this.names)) {
      const message = `The saga ${id} has begun with other steps: ${record.steps.join(", ")}.`;
      throw new BasaltError("SAGA_CHANGED", message, { outcome: "notRun" });
    }
    const save = async (change: Partial<SagaRecord>): Promise<void> => {
      record = { ...record, ...change };
      if (!(await store.save(record, this.keepMs, lease.signal))) {
        lease.lose();
        lease.check();
      }
    };
    const contextOf = (step: SagaStep<Input>, suffix: string): SagaContext<Input> => {
      const [input, idempotencyKey] = [record.input as Input, `${name}:${id}:${step.name}${suffix}`];
      return { id, input, results: record.results, idempotencyKey, fence, signal: lease.signal };
    };

    // An earlier runner may have been in the middle of this step.
    const interrupted = fence > 1 ? record.position : -1;
    if (record.status === "running" && afterCrash === "compensate" && interrupted >= 0) {
      const position = Math.min(interrupted + 1, steps.length);
      await save({ status: "compensating", position, error: "Its runner has stopped." });
    }
    while (record.status === "running" && record.position < steps.length) {
      const { position, results } = record;
      const step = steps[position]!;
      let mayHaveRun = position === interrupted;
      let change: Partial<SagaRecord>;
      lease.check();
      try {
        const result: unknown = await step.run(contextOf(step, ""));
        mayHaveRun = true;
        const stored: unknown = JSON.parse(JSON.stringify(result) ?? "null");
        change = { position: position + 1, results: { ...results, [step.name]: stored } };
      } catch (error) {
        lease.check();
        mayHaveRun ||= (error as { outcome?: unknown } | undefined)?.outcome === "unknown";
        change = { status: "compensating", position: position + Number(mayHaveRun), error: messageOf(error) };
      }
      await save(change);
    }
    while (record.status === "compensating" && record.position > 0) {
      const step = steps[record.position - 1]!;
      lease.check();
      await step.compensate?.(contextOf(step, ":compensate"));
      await save({ position: record.position - 1 });
    }
    await save({ status: record.status === "running" ? "completed" : "compensated" });
    return record;
  }
}

function stateOf(id: string, { status, results, error }: SagaRecord): SagaState {
  return { id, status, results, error };
}
