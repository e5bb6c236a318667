// Jobs as administrators see them: translates between the Resharding service and `Jobs`.
import { SLOT_COUNT, bytesOf, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import {
  KeySet,
  MAX_ORDERED_KEY_BYTES,
  MAX_ORDERED_ROUTES,
  MAX_SPLIT_KEYS_BYTES,
} from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import { Message, field, repeated } from "../administration/message";
import type { ValueOf } from "../administration/message";
import { mapped, refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import { NEW_JOB, addedGroups, isFinished } from "./job";
import type { Job, JobRequest, Leg } from "./job";
import { DEFAULT_BYTES_PER_SECOND } from "./jobs";
import type { Jobs } from "./jobs";

/** How much of a move's time has usually passed when each phase begins. */
const PROGRESS = { precopy: 0, deltasync: 0.6, validation: 0.65, cutover: 0.95 } as const;
/** Ordered keys count like this many slots in a job's progress. */
const ORDERED_WEIGHT = 1024;

export const KEYS = new Message("Keys", {
  slots: repeated(1, new Message("SlotRange", { first: field(1, "uint32"), last: field(2, "uint32") })),
  /** From start up to, but without, end. An empty end is unbounded. */
  ordered: repeated(2, new Message("OrderedRange", { start: field(1, "bytes"), end: field(2, "bytes") })),
});

export const SUBMISSION = {
  kind: field(1, "string", "add, split (shard), merge (shard, into), move (keys, shard) or rollback (job)."),
  shard: field(2, "uint64"),
  into: field(3, "uint64"),
  job: field(4, "uint64"),
  keys: field(5, KEYS),
  bytesPerSecond: field(6, "uint64", "0 stands for 32 MiB."),
  unlimited: field(7, "bool"),
  dryRun: field(8, "bool", "Only answers with the plan, as a job with the id 0."),
};

export type KeysMessage = ValueOf<typeof KEYS.fields>;
export type SubmitJobRequest = ValueOf<typeof SUBMISSION, null>;
export type JobMessage = ReturnType<JobAdministration["messageOf"]>;
export type LegMessage = ReturnType<typeof legMessage>;

/** A job for the manager. It travels as JSON, so it has no keys. */
export interface ManagedJob extends Omit<JobMessage, "moved" | "remaining"> {
  readonly sources: readonly number[];
  readonly targets: readonly number[];
  readonly totalKeys: number;
}

export class JobAdministration {
  constructor(
    private readonly jobs: Jobs,
    private readonly catalog: () => Catalog,
    private readonly bytesOf: (group: number) => number,
  ) {}

  async submit(message: SubmitJobRequest): Promise<Answer<JobMessage>> {
    const request = this.requestOf(message);
    if ("refusal" in request) return request;
    const bytesPerSecond = message.unlimited ? 0 : message.bytesPerSecond || DEFAULT_BYTES_PER_SECOND;
    if (!message.dryRun) return this.answerOf(await this.jobs.submit(request, "operator", bytesPerSecond));
    const plan = await this.jobs.plan(request);
    if ("refusal" in plan) return plan;
    const unstored = {
      ...NEW_JOB,
      id: 0,
      origin: "operator",
      createdMs: 0,
      request,
      bytesPerSecond,
    } as const;
    return { value: this.messageOf({ ...unstored, ...plan.value }) };
  }

  list(): readonly JobMessage[] {
    return this.jobs.list().map((job) => this.messageOf(job));
  }

  async steer(id: number, action: string): Promise<Answer<JobMessage>> {
    if (action !== "pause" && action !== "resume" && action !== "cancel")
      return refused("INVALID_ARGUMENT", "The action must be pause, resume or cancel.");
    return this.answerOf(await this.jobs.steer(id, action === "resume" ? "run" : action));
  }

  describe(job: Job): ManagedJob {
    const { moved, remaining, ...message } = this.messageOf(job);
    const { request } = job;
    const legs = [...moved, ...remaining];
    // A job that waits has no plan yet.
    const named =
      "shards" in request
        ? request.shards
        : "shard" in request && request.kind !== "move"
          ? [request.shard]
          : [];
    const into = "into" in request && request.into !== undefined ? [request.into] : [];
    const targets = legs.length > 0 ? legs.map(({ target }) => target) : into;
    const sources =
      legs.length > 0 ? legs.map(({ source }) => source) : named.filter((id) => !into.includes(id));
    const sorted = (ids: readonly number[]): number[] => [...new Set(ids)].sort((one, other) => one - other);
    const totalKeys = job.totalKeys ?? 0;
    return {
      ...message,
      sources: sorted(sources),
      targets: sorted([...addedGroups(job), ...targets]),
      totalKeys,
    };
  }

  private answerOf(answer: Answer<Job>): Answer<JobMessage> {
    return mapped(answer, (job) => this.messageOf(job));
  }

  private requestOf({ kind, shard, into, job, keys }: SubmitJobRequest): JobRequest | Refused {
    switch (kind) {
      case "add":
        return { kind };
      case "split":
        return { kind, shard };
      case "merge":
        return { kind, shard, into };
      case "rollback":
        return { kind, job };
      case "move": {
        const set = this.keySetOf(keys ?? { slots: [], ordered: [] });
        return "refusal" in set ? set : { kind, shard, keys: set };
      }
      default:
        return refused("INVALID_ARGUMENT", "The kind of a job must be add, split, merge, move or rollback.");
    }
  }

  private keySetOf({ slots, ordered }: KeysMessage): KeySet | Refused {
    const ranges = ordered.map(({ start, end }) => [textOfKey(start), textOfKey(end)] as const);
    if (slots.length + ranges.length === 0)
      return refused("INVALID_ARGUMENT", "A move needs a range of slots or of ordered keys.");
    if (!slots.every(({ first, last }) => first <= last && last < SLOT_COUNT))
      return refused(
        "INVALID_ARGUMENT",
        `A range of slots must rise, and lie within 0 to ${SLOT_COUNT - 1}.`,
      );
    if (
      !ranges.every(
        ([start, end]) =>
          (end === "" || start < end) && Math.max(start.length, end.length) <= MAX_ORDERED_KEY_BYTES,
      )
    )
      return refused(
        "INVALID_ARGUMENT",
        `A range of ordered keys must end after its start, and a key has at most ${MAX_ORDERED_KEY_BYTES} bytes.`,
      );
    // Jobs store keys as JSON, in which a byte takes up to six.
    const borders = [...this.catalog().orderedRoutes.map(({ start }) => start), ...ranges.flat()];
    const isTooMuch =
      borders.length > MAX_ORDERED_ROUTES || JSON.stringify(borders).length > MAX_SPLIT_KEYS_BYTES;
    if (ranges.length > 0 && isTooMuch)
      return refused("FAILED_PRECONDITION", "The ordered keys would have too many ranges.");
    return [
      ...slots.map(({ first, last }) => KeySet.ofSlots(first, last + 1)),
      ...ranges.map(([start, end]) => KeySet.ofOrdered(start, end)),
    ].reduce((all, each) => all.union(each));
  }

  messageOf(job: Job) {
    const { id, request, origin, wish, state, current, legs, moved } = job;
    const status = this.jobs.statusOf(id);
    const running = status?.kind === "running" ? status : undefined;
    const weightOf = ({ keys }: Leg): number =>
      keys.slotCount + (keys.ordered.length > 0 ? ORDERED_WEIGHT : 0);
    const sumOf = (all: readonly Leg[]): number => all.reduce((sum, leg) => sum + weightOf(leg), 0);
    let done = sumOf(moved);
    if (current !== undefined && running !== undefined) {
      const copied = Math.min(1, running.bytes / Math.max(1, this.bytesIn(current)));
      done +=
        weightOf(current) *
        (running.phase === "precopy" ? copied * PROGRESS.deltasync : PROGRESS[running.phase]);
    }
    const isCopying = current?.outcome === undefined && legs.length > 0;
    const idlePhase =
      moved.length === 0 && current === undefined ? "pending" : isCopying ? "precopy" : "cutover";
    return {
      id,
      kind: request.kind === "gather" ? "merge" : request.kind,
      origin,
      state: isFinished(job) || wish === "run" ? state : wish === "pause" ? "paused" : "cancelling",
      phase: isFinished(job) ? "" : (running?.phase ?? idlePhase),
      progress: state === "done" ? 1 : done / Math.max(1, sumOf(moved) + sumOf(legs)),
      movedBytes: job.movedBytes + (running?.bytes ?? 0),
      moved: moved.map((leg) => legMessage(leg, 0)),
      remaining: legs.map((leg) => legMessage(leg, this.bytesIn(leg))),
      addedShard: job.adds ?? 0,
      removedShard: job.removes ?? 0,
      rolledBackJob: request.kind === "rollback" ? request.job : 0,
      failure: job.failure ?? "",
      waitsForSpace: this.jobs.waitsForSpace(id),
      createdMs: job.createdMs,
      endedMs: job.endedMs ?? 0,
    };
  }

  /** An estimate, from the size of the source on disk. */
  private bytesIn({ source, keys }: Leg): number {
    const owned = KeySet.ofGroup(this.catalog(), source);
    return Math.round(
      this.bytesOf(source) * Math.min(1, owned.slotCount === 0 ? 1 : keys.slotCount / owned.slotCount),
    );
  }
}

function legMessage({ source, target, keys }: Leg, estimatedBytes: number) {
  const slots = keys.slotRanges.map(([start, end]) => ({ first: start, last: end - 1 }));
  const ordered = keys.orderedRanges.map(([start, end]) => ({ start: bytesOf(start), end: bytesOf(end) }));
  return { source, target, keys: { slots, ordered }, estimatedBytes };
}

function textOfKey(key: Uint8Array): ByteString {
  return textOf(Buffer.from(key), 0, key.length);
}
