// Takes the audit entries of this node, and sends them to group 1. They wait while it has no leader.
//
// A change is sent at once, and its caller is answered when it is durable: in group 1, or else on this node.
// Refusals and logins come from anybody, so they are collected for a second, equal ones share an entry, and beyond a budget they are only counted.
import { ONE_ERA, errorText } from "../../../base/primitives/index";
import type { Clock, Eras, Scheduler } from "../../../base/primitives/index";
import { outcomeOf } from "../../dispatch/index";
import type { Operation, OperationRunner, Outcome } from "../../dispatch/index";
import type { Logger } from "../../../base/observability/index";
import { KeptEntries, LANES, LANE_LIMITS, appendOperation, readAuditPage } from "./audit-rows";
import type { Appended, AuditEntry, AuditFilter, EntryStorage, Lane, StoredEntry } from "./audit-rows";

/** No field may hold a secret. */
export interface AuditEvent {
  /** Empty if the caller is not known. */
  readonly user: string;
  readonly via: "http" | "grpc" | "cli" | "redis" | "dynamodb" | "balancer";
  readonly ip?: string | undefined;
  /** `resource.verb`, such as `shard.create`. */
  readonly action: string;
  readonly resourceId?: string | undefined;
  readonly detail?: string | undefined;
  /** Absent for a success. */
  readonly error?: string | undefined;
  /** It was not refused, but may have failed. It is kept as long as a change. */
  readonly mayHaveRun?: boolean | undefined;
  /** The caller has not proved that it is this user. */
  readonly isStranger?: boolean | undefined;
}

/** Resolves when a change is durable, after two seconds at most. Never rejects. */
export type Audit = (event: AuditEvent) => Promise<void>;

export interface AuditLogOptions {
  readonly node: number;
  readonly runner: OperationRunner & { register<In, Out>(operation: Operation<In, Out>): void };
  readonly leadsFirstGroup: () => boolean;
  readonly storage: EntryStorage;
  readonly retentionMs: number;
  readonly eras?: Eras;
  readonly limits?: Readonly<Record<Lane, number>>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Pick<Logger, "warn">;
}

const COLLECT_MS = 1000;
const WAIT_MS = 2000;
const SEND_MS = 10_000;
const TRIM_MS = 10 * 60_000;
const BATCH_ENTRIES = 200;
/** For each lane. */
const MAX_WAITING = 2000;
const BUDGET = { burst: 200, perSecond: 2 } as const;
const MAX_FIELD_LENGTH = 300;
/** The lanes whose entries record that something has changed. */
const DURABLE: readonly Lane[] = ["changes", "balancer", "data"];
/** Applications may send these all day, and must not push the other changes out of the log. */
const OF_DATA = /^(database|table)\./;

interface Waiting {
  readonly lane: Lane;
  entry: AuditEntry;
  /** It is in group 1, or kept on this node. */
  isDurable?: boolean;
}

export class AuditLog {
  readonly statistics = { recordedTotal: 0, droppedTotal: 0 };
  private readonly append: Operation<Appended, boolean>;
  private readonly kept: KeptEntries;
  private readonly waiting: Waiting[];
  /** The waiting entries that equal ones may join. */
  private readonly open = new Map<string, Waiting>();
  private readonly budgets = new Map<Lane, { readonly left: number; readonly atMs: number }>();
  private isSending = false;
  /** The callers of `whenDurable`, each with the last entry that it waits for. */
  private readonly afterSending = new Map<() => void, Waiting>();
  private cancelSend: (() => void) | undefined;
  private cancelTrim: (() => void) | undefined;
  private isStopped = false;

  constructor(private readonly options: AuditLogOptions) {
    this.append = appendOperation(options.limits ?? LANE_LIMITS, options.eras ?? ONE_ERA);
    options.runner.register(this.append);
    options.runner.register(readAuditPage);
    this.kept = new KeptEntries(options.storage);
    this.waiting = this.kept.read().map(([lane, entry]) => ({ lane, entry, isDurable: true }));
  }

  get waitingEntries(): number {
    return this.waiting.length;
  }

  start(): void {
    if (this.waiting.length > 0) this.sendLater();
    this.cancelTrim = this.options.scheduler.after(TRIM_MS, () => {
      this.start();
      if (this.options.leadsFirstGroup()) this.send();
    });
  }

  /** From now on, this object runs no operation. Entries that are not durable go to the server's log. */
  stop(): void {
    this.isStopped = true;
    this.cancelSend?.();
    this.cancelTrim?.();
    for (const waiting of this.waiting.splice(0)) if (waiting.isDurable !== true) this.drop(waiting);
  }

  readonly record: Audit = (event) => (this.enter(event) ? this.flush() : Promise.resolve());

  /** Returns true for a change that waits to be sent. Then call `whenDurable`. */
  enter(event: AuditEvent): boolean {
    const lane = laneOf(event);
    const entry = this.entryOf(event);
    this.statistics.recordedTotal++;
    if (DURABLE.includes(lane)) return this.enqueue({ lane, entry });
    this.collect(lane, entry);
    this.sendLater();
    return false;
  }

  flush(): Promise<void> {
    return new Promise((resolve) => this.whenDurable(resolve));
  }

  /**
   * Calls `done` when the waiting entries are stored. If that takes two seconds or fails, the changes among them are kept on this node first.
   * It uses no promises, so the simulators can replay commands that wait for it.
   */
  whenDurable(done: () => void): void {
    const last = this.waiting.at(-1);
    if (last === undefined) return done();
    const { scheduler } = this.options;
    const end = (): void => {
      if (!this.afterSending.delete(end)) return;
      cancel();
      if (last.isDurable !== true) this.keep();
      done();
    };
    const cancel = scheduler.after(WAIT_MS, end);
    this.afterSending.set(end, last);
    // The caller may be in the middle of an evaluation.
    scheduler.atTurnEnd("evaluate", () => (last.isDurable === true ? end() : this.send()));
  }

  private keep(): void {
    const { logger } = this.options;
    if (this.isStopped) return;
    const changes = this.waiting.filter(({ lane }) => DURABLE.includes(lane));
    try {
      this.kept.replace(changes.map(({ lane, entry }) => [lane, entry]));
      for (const each of changes) each.isDurable = true;
    } catch (error) {
      // The storage has failed, so the node stops, and `stop` logs the entries.
      logger.warn({ error: errorText(error) }, "audit entries could not be written to this node's disk");
    }
  }

  /** Newest first. undefined if group 1 does not answer. */
  async read(given: Omit<AuditFilter, "sinceMs"> & Partial<AuditFilter>): Promise<StoredEntry[] | undefined> {
    const { clock, retentionMs } = this.options;
    await this.flush();
    const filter = { ...given, sinceMs: Math.max(given.sinceMs ?? 0, clock.wallMs() - retentionMs) };
    const lanes = await Promise.all(LANES.map((lane) => this.readLane(lane, filter)));
    if (!lanes.every((entries) => entries !== undefined)) return undefined;
    return lanes
      .flat()
      .sort((one, other) => (one.id < other.id ? 1 : -1))
      .slice(0, filter.limit);
  }

  private async readLane(lane: Lane, filter: AuditFilter): Promise<StoredEntry[] | undefined> {
    const found: StoredEntry[] = [];
    for (let { before } = filter; !this.isStopped;) {
      const outcome = await outcomeOf(this.options, readAuditPage, { ...filter, lane, before });
      if (outcome.kind !== "done") break;
      const { entries, next } = outcome.value;
      if (found.push(...entries) >= filter.limit || next === null) return found;
      before = next;
      await new Promise<void>((resolve) => void this.options.scheduler.after(0, resolve));
    }
    return undefined;
  }

  private entryOf({ user, via, ip, action, resourceId, detail, error }: AuditEvent): AuditEntry {
    return {
      timeMs: Math.round(this.options.clock.wallMs()),
      node: this.options.node,
      user: shortened(user),
      via,
      ip: shortened(ip),
      action,
      resource: action.split(".")[0]!,
      resourceId: shortened(resourceId),
      detail: shortened(detail),
      error: shortened(error),
      count: 1,
    };
  }

  private collect(lane: Lane, given: AuditEntry): void {
    const nameOf = (entry: AuditEntry): string => lane + JSON.stringify({ ...entry, timeMs: 0 });
    const entry = this.open.has(nameOf(given)) || this.spend(lane) ? given : summaryOf(given);
    const equal = this.open.get(nameOf(entry));
    if (equal !== undefined) {
      equal.entry = { ...equal.entry, count: equal.entry.count + 1 };
      return;
    }
    const waiting = { lane, entry };
    if (this.enqueue(waiting)) this.open.set(nameOf(entry), waiting);
  }

  private spend(lane: Lane): boolean {
    const atMs = this.options.clock.monotonicMs();
    const before = this.budgets.get(lane) ?? { left: BUDGET.burst, atMs };
    const left = Math.min(BUDGET.burst, before.left + ((atMs - before.atMs) / 1000) * BUDGET.perSecond);
    if (left >= 1) this.budgets.set(lane, { left: left - 1, atMs });
    return left >= 1;
  }

  private enqueue(waiting: Waiting): boolean {
    const isFull =
      this.waiting.length >= MAX_WAITING &&
      this.waiting.filter(({ lane }) => lane === waiting.lane).length >= MAX_WAITING;
    if (isFull || this.isStopped) this.drop(waiting);
    else this.waiting.push(waiting);
    return !isFull && !this.isStopped;
  }

  private drop({ lane, entry }: Waiting): void {
    this.statistics.droppedTotal++;
    if (entry.error === "" || DURABLE.includes(lane))
      this.options.logger.warn({ entry }, "an audit entry could not be stored");
  }

  private sendLater(): void {
    if (this.isStopped) return;
    this.cancelSend ??= this.options.scheduler.after(COLLECT_MS, () => {
      this.cancelSend = undefined;
      this.send();
    });
  }

  /** A batch whose outcome is unknown is sent again: a double entry does less harm than a missing one. */
  private send(): void {
    if (this.isSending) return;
    const { clock, retentionMs, runner, scheduler } = this.options;
    if (this.isStopped) return this.endSending();
    this.isSending = true;
    this.open.clear();
    const entries = this.waiting.slice(0, BATCH_ENTRIES).map(({ lane, entry }) => [lane, entry] as const);
    const options = { consistency: "strong", deadlineMs: clock.monotonicMs() + SEND_MS } as const;
    runner.run(this.append, { entries, retentionMs }, options, (outcome) =>
      scheduler.atTurnEnd("evaluate", () => this.sent(entries.length, outcome)),
    );
  }

  private sent(count: number, outcome: Outcome<boolean>): void {
    this.isSending = false;
    if (outcome.kind !== "done") return this.endSending();
    for (const stored of this.waiting.splice(0, count)) stored.isDurable = true;
    if (!this.kept.isEmpty) this.keep();
    // Refusals that have come meanwhile wait for their second.
    if (!outcome.value && this.waiting.length <= this.open.size) return this.endSending();
    for (const [end, last] of [...this.afterSending]) if (last.isDurable === true) end();
    this.send();
  }

  private endSending(): void {
    for (const end of [...this.afterSending.keys()]) end();
    if (this.waiting.length > 0) this.sendLater();
  }
}

function laneOf({ via, action, error, mayHaveRun, isStranger }: AuditEvent): Lane {
  if (isStranger === true) return "strangers";
  if (error !== undefined && mayHaveRun !== true) return "refusals";
  if (OF_DATA.test(action)) return "data";
  return action === "auth.login" ? "logins" : via === "balancer" ? "balancer" : "changes";
}

function summaryOf(entry: AuditEntry): AuditEntry {
  const common = { user: "", via: "", ip: "", action: "audit.summary", resource: "audit", resourceId: "" };
  const error = entry.error === "" ? "" : "refused";
  return { ...entry, ...common, error, detail: "Too many requests to record each one." };
}

function shortened(text = ""): string {
  return text.length > MAX_FIELD_LENGTH ? `${text.slice(0, MAX_FIELD_LENGTH)}…` : text;
}
