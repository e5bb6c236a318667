// A standby of the sharded cluster with its clients. It notes every state that it shows, and each reply must come from one of these.
import type { Entry } from "../../../src/protocols/grpc/ordered/index";
import type { Result } from "../../../src/protocols/grpc/ordered/call";
import { assert, eraOf, timeInEra } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { FullNode } from "../../../src/server/protocol-wiring/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import type { Standby } from "../../../src/server/standby/index";
import { commandText, unrecordedOperation } from "../checks/history";
import { around } from "../hooks";
import { applyOperation } from "../reference/model";
import { STRINGS } from "../shards/shard-keys";
import type { ShardWorld } from "../shards/shard-world";
import type { MemoryDisk } from "../storage/memory-disk";
import type { Request } from "../workload/transaction-workload";
import { DATABASES, replyText } from "../workload/workload";
import type { Shown } from "./primary-cuts";
import { StandbyFeatures } from "./standby-features";
import { StandbyMachine } from "./standby-machine";
import type { StandbySurroundings } from "./standby-machine";
import { someRead, someWrite } from "./standby-workload";
import { hasAllSlots, isSettled, orderedWrites, storedState } from "./stored-state";

export interface WatchSurroundings extends Omit<StandbySurroundings, "assembled"> {
  readonly world: ShardWorld;
  readonly count: (figure: string) => void;
}

/** Where a standby begins that has the copy of another one's directory. */
export interface Origin {
  readonly disk: MemoryDisk;
  readonly last: Shown | undefined;
  readonly journal: readonly string[];
}

const TIMEOUT_MS = 5000;
const POLL_MS = 20;
const REPEAT_MS = 100;
const COUNTER_BITS = 16n;
const ALL_ORDERED = { start: "", end: "", limit: 1000 };

function closedTimeOf({ options }: FullNode): bigint {
  const { ms, counter } = options.standby!.closedTime;
  return (BigInt(ms) << COUNTER_BITS) + BigInt(counter);
}

export class WatchedStandby {
  readonly machine: StandbyMachine;
  readonly shown: Shown[] = [];
  private readonly features: StandbyFeatures;
  /** The transfers that a finished scan has shown. */
  journal: readonly string[];
  /** The closed time of the last state, and the latest write of each ordered key until then. */
  private readonly closed: { at: bigint; readonly writes: Map<string, bigint> } = {
    at: 0n,
    writes: new Map(),
  };
  /** Hears of each state. */
  onShown: (standby: Standby) => void = () => undefined;
  onAssembled: (standby: Standby) => void = () => undefined;

  constructor(
    private readonly surroundings: WatchSurroundings,
    private readonly random: SeededRandom,
    private readonly origin?: Origin,
  ) {
    this.machine = new StandbyMachine(
      { ...surroundings, assembled: this.assembled },
      random.fork(),
      origin?.disk,
    );
    this.features = new StandbyFeatures(this, surroundings, random);
    this.journal = origin?.journal ?? [];
  }

  get last(): Shown | undefined {
    return this.shown.at(-1) ?? this.origin?.last;
  }

  get isFollowing(): boolean {
    return this.machine.running?.standby !== undefined;
  }

  /** One client does something, if the standby is up. */
  async visit(): Promise<void> {
    const { random } = this;
    if (!this.isFollowing) return;
    if (random.chance(0.05)) return this.inTime("a write to the standby", this.write());
    if (random.chance(0.3))
      return this.inTime("a scan of the standby", random.pick([this.scan, this.scanAtTime])());
    const { searches, tables } = this.surroundings.world;
    if ((searches ?? tables) !== undefined && random.chance(0.5))
      return this.inTime("a search or a read of the table", this.features.read());
    const request = someRead(random);
    await this.inTime(
      `${commandText({ ...unrecordedOperation(), ...request })} on the standby`,
      this.read(request),
    );
  }

  /** The node is promoted and up. `momentMs` is its answer to the promotion. */
  async checkPromoted(momentMs: number, least = this.sampleAt(momentMs)): Promise<void> {
    const { machine, surroundings } = this;
    const { node } = machine.running!;
    assert(momentMs >= (this.last?.momentMs ?? 0), "a promotion has the last moment that was shown");
    await this.inTime(
      "the recovery after a promotion",
      this.until(() => isSettled(node)),
      6 * TIMEOUT_MS,
    );
    const nowMs = Math.max(
      timeInEra(momentMs) + 1,
      ...node.shards.groups.all.map(({ evaluator }) => evaluator.hlc.nowMs()),
    );
    this.add({ state: storedState(node, nowMs), momentMs, nowMs, completeStep: least.step });
    const scanned = await this.scanned(ALL_ORDERED);
    assert(scanned?.kind === "done", `a promoted node scans its ordered keys: ${JSON.stringify(scanned)}`);
    this.checkBank(scanned.value, this.journal, least.acknowledged);
    await this.inTime("a read of a promoted node", this.features.checkPromoted(momentMs), 4 * TIMEOUT_MS);
    const written = await this.inTime(
      "the first write",
      this.exchange([
        ["MSET", ...STRINGS.flatMap((key) => [key, "new"])],
        ["MGET", ...STRINGS],
      ]),
    );
    assert(
      String(written) === `OK,${STRINGS.map(() => "new").join()}`,
      `a promoted node takes writes: ${String(written)}`,
    );
    surroundings.count("promotions");
  }

  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.surroundings.agenda.sleep(POLL_MS);
  }

  async inTime<T>(work: string, promise: Promise<T>, timeoutMs = TIMEOUT_MS): Promise<T> {
    let hasEnded = false;
    this.surroundings.agenda.after(timeoutMs, () => assert(hasEnded, `${work} ends`));
    return promise.finally(() => {
      hasEnded = true;
    });
  }

  private readonly assembled = (standby: Standby, node: FullNode): void => {
    const groups = standby["groups"];
    around(groups, "show", (show, ...step) => {
      show(...step);
      const { momentMs } = groups;
      for (const { evaluator } of node.shards.groups.all)
        assert(evaluator.available || evaluator.locks.count === 0, "no lock outlasts a step");
      assert(
        momentMs >= (this.last?.momentMs ?? 0),
        `the moment does not go back, from ${this.last?.momentMs} to ${momentMs}`,
      );
      assert(hasAllSlots(node), "each slot of a standby has an owner");
      this.checkClosedTime(node);
      // A transaction that locks all keys stays hidden until its first end, although it may be acknowledged.
      const completeStep =
        groups["unfinished"]["records"].unended().open.length > 0 ? 0 : this.sampleAt(momentMs).step;
      // A new era may begin at an earlier time. A group then keeps the time that it had reached.
      const carried =
        eraOf(momentMs) > 0 ? node.shards.groups.all.map(({ evaluator }) => evaluator.hlc.ms) : [];
      const timesMs = carried.map(timeInEra);
      const nowMs = timeInEra(momentMs);
      this.add({ state: storedState(node, nowMs), momentMs, nowMs: nowMs + 1, timesMs, completeStep });
      this.onShown(standby);
    });
    this.onAssembled(standby);
  };

  /** No write may appear at a time that an earlier state has closed. Random scans rarely catch that. */
  private checkClosedTime(node: FullNode): void {
    const { closed } = this;
    for (const [key, at] of orderedWrites(node)) {
      if (at <= (closed.writes.get(key) ?? 0n)) continue;
      assert(at > closed.at, `${key} gets a write at ${at}, after ${closed.at} was closed`);
      closed.writes.set(key, at);
    }
    closed.at = closedTimeOf(node);
  }

  private add(shown: Omit<Shown, "step" | "before">): void {
    this.shown.push({ ...shown, step: this.surroundings.world.agenda.step, before: this.last });
  }

  private sampleAt(momentMs: number): { readonly step: number; readonly acknowledged: number } {
    return (
      this.surroundings.world.archive!.samples.findLast(({ ms }) => ms <= momentMs) ?? {
        step: 0,
        acknowledged: 0,
      }
    );
  }

  async exchange(commands: readonly (readonly string[])[]): Promise<readonly (Reply | undefined)[]> {
    const client = this.machine.lone.connect();
    return Promise.all(commands.map((words) => client.send(...words))).finally(client.close);
  }

  /** The last reply. undefined if the connection has ended. */
  private async send({ words, transaction }: Request, database: number): Promise<Reply | undefined> {
    const queued = transaction === undefined ? [] : [["MULTI"], ...transaction.queued];
    const stale = this.random.chance(0.2) ? [["READONLY"]] : [];
    return (await this.exchange([["SELECT", String(database)], ...stale, ...queued, words])).at(-1);
  }

  private async read(request: Request): Promise<void> {
    const { random, shown } = this;
    const [database, first] = [random.pick(DATABASES), shown.length - 1];
    const given = await this.send(request, database);
    if (given === undefined) return;
    const operation = { ...unrecordedOperation(), ...request, database };
    const reply = replyText(request, given);
    // A step may end within a millisecond, and some groups have the next one then.
    const possible = shown
      .slice(first)
      .flatMap(({ state, nowMs, timesMs = [] }) =>
        [nowMs - 1, nowMs, ...timesMs].map(
          (ms) => applyOperation(state, { ...operation, nowMs: ms, reply }).reply,
        ),
      );
    assert(
      possible.includes(reply),
      `the standby answers ${commandText(operation)} in database ${database} with ${given instanceof ReplyError ? given.message : reply}, but had ${[...new Set(possible)].join(" and ")}`,
    );
    this.surroundings.count("reads of the standby");
  }

  private async write(): Promise<void> {
    const request = someWrite(this.random);
    const reply = await this.send(request, 0);
    assert(
      reply === undefined || (reply instanceof ReplyError && /^(READONLY|EXECABORT)/.test(reply.message)),
      `the standby refuses ${request.words.join(" ")}, but answers ${String(reply)}`,
    );
    this.surroundings.count("refused writes");
  }

  private scanned(
    request: typeof ALL_ORDERED & { readonly at?: bigint },
    timeoutMs = TIMEOUT_MS - 100,
  ): Promise<Result<readonly Entry[]> | undefined> {
    const { machine } = this;
    return machine.ask(
      ({ node }) =>
        new Promise((resolve) =>
          node.ordered.keys.scan(request, machine.lone.clock.monotonicMs() + timeoutMs, resolve),
        ),
    );
  }

  /** Some runs keep old versions for only a second. */
  private isTooOld(result: Result<unknown>): boolean {
    return (
      result.kind === "refused" &&
      result.reason === "compacted" &&
      this.surroundings.world.bank.config.versionRetention !== undefined
    );
  }

  private readonly scan = async (): Promise<void> => {
    const { journal } = this;
    const result = await this.scanned(ALL_ORDERED);
    if (result === undefined || !this.isFollowing || this.isTooOld(result)) return;
    assert(result.kind === "done", `the standby scans its ordered keys: ${JSON.stringify(result)}`);
    this.checkBank(result.value, journal, 0);
    this.surroundings.count("scans of the standby");
  };

  private checkBank(entries: readonly Entry[], earlier: readonly string[], acknowledged: number): void {
    this.surroundings.world.bank.ledger.checkRestored(entries, acknowledged);
    const lines = entries.map(({ key }) => key).filter((key) => key.startsWith("journal"));
    const lost = earlier.filter((line) => !lines.includes(line));
    assert(lost.length === 0, `a scan has all transfers of an earlier one, but lacks ${lost.join()}`);
    if (lines.length > this.journal.length) this.journal = lines;
  }

  /** The standby may refuse a time that it does not call closed, but must not guess. */
  private readonly scanAtTime = async (): Promise<void> => {
    const { random } = this;
    const aheadMs = random.pick([0, 0, -random.between(1, 300), random.between(1, 1000)]);
    await this.scanAt(this.closedTime + (BigInt(aheadMs) << COUNTER_BITS), aheadMs > 0);
  };

  /** A transfer that is under way must not appear at the closed time later. */
  async scanTwice(): Promise<void> {
    if (!this.isFollowing) return;
    const at = this.closedTime;
    await this.scanAt(at, false);
    await this.surroundings.agenda.sleep(REPEAT_MS);
    if (this.isFollowing) await this.scanAt(at, false);
  }

  private get closedTime(): bigint {
    return closedTimeOf(this.machine.running!.node);
  }

  private async scanAt(at: bigint, mayRefuse: boolean): Promise<void> {
    const [limit, entries] = [this.random.pick([7, 1000]), new Array<Entry>()];
    for (let start = ""; ; start = `${entries.at(-1)!.key}\0`) {
      const page = await this.scanned({ start, end: "", limit, at }, mayRefuse ? POLL_MS : undefined);
      if (page === undefined || !this.isFollowing || this.isTooOld(page)) return;
      if (page.kind !== "done" && mayRefuse) return;
      assert(page.kind === "done", `the standby scans at a closed time: ${JSON.stringify(page)}`);
      entries.push(...page.value);
      if (page.value.length < limit) break;
    }
    this.surroundings.world.bank.ledger.checkSnapshot(at, entries);
    this.surroundings.count("scans of the standby at a time");
  }
}
