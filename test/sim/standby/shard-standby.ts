// A standby follows the archive of the sharded cluster in tiny steps, while it crashes and its store fails. ../README.md lists what is checked.
//
// A run can promote its standby only once. So some crashes leave a copy of the directory, and each copy is promoted after the run, without a store.
import { ArchiveFiles } from "../../../src/storage/archive-files/index";
import { assert } from "../../../src/base/primitives/index";
import type { ByteString, Scheduler, SeededRandom } from "../../../src/base/primitives/index";
import { ALL_CHANGE_ROWS, FIELDS_OF_OLD_CLUSTER } from "../../../src/cluster/control/index";
import type { PrepareRequest, PromoteStandbyRequest } from "../../../src/cluster/control/index";
import type { Standby } from "../../../src/server/standby/index";
import { STANDBY_LIMITS } from "../../../src/server/standby/standby-limits";
import { MetaField, metaKey } from "../../../src/storage/engine/index";
import { allRows, rowsDifference } from "../checks/final-checks";
import type { Placed } from "../checks/linearizability";
import { Agenda } from "../cluster/agenda";
import { around } from "../hooks";
import { MAX_CLOCK_ERROR_MS } from "../shards/shard-ending";
import type { ShardWorld } from "../shards/shard-world";
import { MemoryObjects } from "../storage/memory-objects";
import type { MemoryStorage } from "../storage/memory-storage";
import { PrimaryCuts } from "./primary-cuts";
import { StoppedWrites } from "./stopped-writes";
import { WatchedStandby } from "./watched-standby";
import type { Origin, WatchSurroundings } from "./watched-standby";

const HEAD_START_MS = 50_000;
const TARGET = "/archive";
const MAX_COPIES = 4;
const VISITS_OF_COPY = 8;
const CATCH_UP_MS = 40_000;
const MAX_SWAP_PAUSE_MS = 1000;
const STOPPED_MS = 2000;
const OWN_ROWS = [
  ...[...FIELDS_OF_OLD_CLUSTER, MetaField.applied, MetaField.standby].map(metaKey),
  ALL_CHANGE_ROWS,
];
/** The primary goes on, so that the run can end as usual. */
const AS_IT_IS = { staysPut: true, untilMs: 0, atLeastMs: 0, isForced: true };

export class ShardStandby {
  readonly figures: Record<string, number> = {};
  isStoppingWrites = false;
  private readonly surroundings: WatchSurroundings;
  private readonly watched: WatchedStandby;
  private readonly stopped: StoppedWrites | undefined;
  private readonly failsOver: boolean;
  private readonly copies: Origin[] = [];
  private order: readonly Placed[] = [];
  private phase: "faults" | "calm" | "over" = "faults";
  /** Ends when the standby is promoted and checked, if the run promotes it. */
  private promotion: Promise<void> | undefined;
  private awayUntilMs = 0;
  private isCrashDue = false;
  /** The last step has changed the databases early. A promotion must take that back, so such a copy is worth more. */
  private hasEarlyDatabases = false;

  constructor(
    private readonly world: ShardWorld,
    private readonly random: SeededRandom,
  ) {
    const stepBytes = random.chance(0.08) ? STANDBY_LIMITS.stepBytes : random.pick([1, 1, 400, 400, 2000]);
    this.surroundings = {
      world,
      agenda: world.agenda,
      limits: {
        stepBytes,
        maxStepBytes: stepBytes * random.pick([1, 4]), // If every step overtook its readers, none would ever end.
        get readersMs() {
          return random.chance(0.2) ? 0 : STANDBY_LIMITS.readersMs;
        },
      },
      filesFor: this.filesFor,
      count: this.count,
      note: (event) => {
        world.note(`standby: ${event}`);
        if (event === "rebuild") this.count("builds beside a standby");
        if (random.chance(0.3)) this.crashWithin(event === "promotion" ? 5 : 100);
      },
    };
    const ending = random.pick(["switch", "switch", "failover", "none", "none", "none"]);
    this.failsOver = ending === "failover";
    this.watched = new WatchedStandby(this.surroundings, random.fork());
    this.watched.machine.delayMs = ending === "none" && random.chance(0.3) ? 2500 : 0;
    this.watched.onAssembled = this.watchSteps;
    this.watched.onShown = (standby) => {
      const groups = standby["groups"];
      if (groups["unfinished"].firstOpenMs <= groups.momentMs && this.random.chance(0.3))
        world.agenda.after(0, () => world.agenda.begin(() => this.watched.scanTwice()));
      this.count("states of the standby");
      if (random.chance(0.25)) this.visitWithin(3);
      if (random.chance(0.005)) this.crashWithin(3);
    };
    this.stopped = ending === "switch" ? new StoppedWrites(world) : undefined;
  }

  /**
   * Under faults, an archive may need most of a run for its first moment. So most standbys get time to follow before the clients begin.
   * They need not succeed yet: the store fails, the standby crashes, and faults strike the balancer's moves.
   */
  async prepare(): Promise<void> {
    const { world, watched } = this;
    world.archive!.start();
    watched.machine.start();
    const endMs = world.agenda.nowMs + (this.random.chance(0.9) ? HEAD_START_MS : 0);
    await world.runUntil(
      "the standby's head start ends",
      () => watched.isFollowing || world.agenda.nowMs >= endMs,
    );
  }

  start(): void {
    const { world, random, stopped } = this;
    const visit = (): void => {
      this.visitWithin(0);
      if (this.phase === "faults") world.agenda.after(random.fraction() * 200, visit);
    };
    visit();
    if (world.onlyClients === undefined && random.chance(0.5)) this.swapDatabasesLater();
    if (stopped !== undefined) this.promotion = this.switchOver(stopped);
    else if (this.failsOver) this.promotion = this.failOver();
    world.agenda.begin(async () => this.promotion);
  }

  /** If a promotion wrongly repeats a SWAPDB, the keys are in the wrong database. A repeated flush would go unnoticed. */
  private swapDatabasesLater(): void {
    const { world, random } = this;
    world.agenda.after(random.fraction() * MAX_SWAP_PAUSE_MS, () => {
      if (this.phase !== "faults") return;
      world.clients.visit(random.pick(world.nodes), 0, [["SWAPDB", "0", "1"]]);
      this.swapDatabasesLater();
    });
  }

  calm(): void {
    this.phase = "calm";
  }

  /** The primary is at rest, and its archive is still on. */
  async catchUp(): Promise<void> {
    const { watched } = this;
    if (this.promotion === undefined && watched.machine.delayMs > 0) {
      await watched.until(() => !watched.machine.isDown);
      watched.machine.crash();
      watched.machine.delayMs = 0;
      watched.machine.start();
    }
    await (this.promotion ?? this.awaitEqualRows());
    this.phase = "over";
    watched.machine.crash();
  }

  explainBy(order: readonly Placed[]): void {
    this.order = order;
  }

  async judge(): Promise<void> {
    const cuts = new PrimaryCuts(this.order);
    const check = ({ shown }: WatchedStandby): void => {
      // The writers of feeds and of documents are not in the history.
      for (const each of this.world.onlyClients === undefined ? shown : []) {
        this.world.trace.step = each.step;
        if (!this.world.archive!.mayBeTorn(each.momentMs)) cuts.check(each);
        else {
          cuts.skip(each);
          this.count("states that may have half a transaction");
        }
      }
    };
    this.stopped?.check(cuts.writers);
    check(this.watched);
    for (const copy of this.copies) check(await this.promoteCopy(copy));
  }

  private async awaitEqualRows(): Promise<void> {
    const endMs = this.world.agenda.nowMs + CATCH_UP_MS;
    for (let difference = this.difference; difference !== undefined; difference = this.difference) {
      const problem = this.watched.machine.running?.standby?.status.problem;
      assert(
        this.world.agenda.nowMs < endMs,
        `at rest, the standby has the primary's rows: ${difference}. ${problem}`,
      );
      await this.world.agenda.sleep(200);
    }
    this.count("standbys with equal rows");
  }

  private get difference(): string | undefined {
    const node = this.watched.machine.running?.node;
    if (node === undefined) return "it is down";
    const groups = this.world.processes[0]?.placement.all.map(({ group }) => group) ?? [];
    if (groups.join() !== node.shards.groups.all.map(({ group }) => group).join())
      return "it has other groups";
    const copied = (storage: MemoryStorage, group: number): Map<ByteString, ByteString> =>
      new Map([...allRows(storage, group)].filter(([key]) => !OWN_ROWS.some((own) => key.startsWith(own))));
    for (const group of groups) {
      const leader = this.world.processes
        .flatMap(({ replicas }) => replicas)
        .find((each) => each.group.id === group && each.evaluator.available);
      if (leader === undefined) return `group ${group} has no leader`;
      const difference = rowsDifference(
        copied(leader.storage, group),
        copied(node.options.disk.storage as MemoryStorage, group),
      );
      if (difference !== undefined) return `group ${group}, ${difference}`;
    }
    return undefined;
  }

  private async failOver(): Promise<void> {
    const { watched, random } = this;
    const states = random.between(1, 300);
    await watched.until(
      () => watched.shown.length > states || (this.phase === "calm" && this.difference === undefined),
    );
    await watched.checkPromoted(await this.promote(watched, { ...AS_IT_IS, staysPut: random.chance(0.3) }));
  }

  /** The promoted node must have every write that the primary acknowledges until the switch is cancelled. */
  private async switchOver(stopped: StoppedWrites): Promise<void> {
    const { watched, world, random } = this;
    await watched.until(() => watched.isFollowing);
    const { cluster } = watched.machine.running!.standby!.status;
    await this.world.agenda.sleep(random.between(500, 3500));
    world.note("writes are being stopped");
    this.isStoppingWrites = true;
    const stop = await stopped.stop(cluster);
    this.isStoppingWrites = false;
    world.note(`writes are stopped at ${stop.momentMs}`);
    await stopped.handOver(stop.attempt, await this.ticketFor(stop));
    world.note("the primary has handed over");
    await watched.until(() => watched.machine.running !== undefined && !watched.isFollowing);
    const { momentMs } = watched.last!;
    await stopped.checkCancelFails();
    await this.world.agenda.sleep(STOPPED_MS);
    await watched.checkPromoted(momentMs, {
      step: world.agenda.step,
      acknowledged: world.bank.ledger.committed.length,
    });
    world.note("the switch is cancelled");
    await stopped.resume();
    this.count("planned switches");
    this.figures["writes refused by a switch"] = stopped.refused;
  }

  private async ticketFor(stop: PrepareRequest): Promise<string> {
    const { machine } = this.watched;
    for (; ; await this.world.agenda.sleep(10)) {
      // As the command line does. Each try would end a build.
      await this.watched.until(
        () => machine.running !== undefined && machine.running.standby?.status.cause !== "rebuild",
      );
      assert(this.watched.isFollowing, "a standby is not promoted before the handover");
      const answer = await machine.ask(({ standby }) => standby!.prepareSwitch(stop));
      if (answer !== undefined && "value" in answer) return answer.value.ticket;
    }
  }

  /** Asks until the node runs as a primary. Resolves with its moment. */
  private async promote(watched: WatchedStandby, request: PromoteStandbyRequest): Promise<number> {
    const { machine } = watched;
    for (;;) {
      await watched.until(() => machine.running !== undefined);
      if (!watched.isFollowing) return watched.last!.momentMs;
      await machine.ask(({ standby }) => standby!.promote(request));
      const askedMs = machine.lone.clock.monotonicMs();
      await watched.until(() => machine.lone.clock.monotonicMs() > askedMs);
    }
  }

  /** The primary and the store are gone. The copy serves reads, and is promoted, perhaps with a crash in between. */
  private async promoteCopy(origin: Origin): Promise<WatchedStandby> {
    const { random, world } = this;
    const agenda = new Agenda();
    const note = (): void => {
      if (!random.chance(0.3)) return;
      agenda.after(random.fraction() * 4, () => {
        watched.machine.crash();
        watched.machine.start();
      });
    };
    const filesFor = () =>
      new ArchiveFiles(new MemoryObjects(new Map(), () => new Promise(() => undefined)), TARGET);
    const watched = new WatchedStandby(
      { ...this.surroundings, agenda, note, filesFor },
      random.fork(),
      origin,
    );
    watched.machine.lone.clock.offsetMs = random.pick([0, world.agenda.nowMs + 3 * MAX_CLOCK_ERROR_MS]);
    world.trace.step = origin.last?.step ?? 0;
    await agenda.run("a standby without a store is promoted", CATCH_UP_MS, async () => {
      watched.machine.start();
      await watched.until(() => watched.machine.running !== undefined);
      for (let left = VISITS_OF_COPY; left > 0; left--) await watched.visit();
      await watched.checkPromoted(await this.promote(watched, { ...AS_IT_IS, staysPut: random.chance(0.8) }));
    });
    return watched;
  }

  private visitWithin(ms: number): void {
    const { agenda } = this.world;
    agenda.after(this.random.fraction() * ms, () => agenda.begin(() => this.watched.visit()));
  }

  private crashWithin(ms: number): void {
    const { world, random, watched, copies } = this;
    const { machine } = watched;
    if (this.isCrashDue) return;
    this.isCrashDue = true;
    world.agenda.after(random.fraction() * ms, () => {
      this.isCrashDue = false;
      const isPromoted = machine.running !== undefined && !watched.isFollowing;
      if (machine.isDown || isPromoted || this.phase === "over") return;
      world.note("standby: crashes");
      this.count("crashes of the standby");
      machine.crash();
      // A promoted node may have let keys expire by its own clock.
      if (machine.disk !== undefined && machine.isFollower) {
        const room = this.hasEarlyDatabases ? 2 * MAX_COPIES : MAX_COPIES;
        const place = copies.length < room ? copies.length : random.below(MAX_COPIES);
        copies[place] = { disk: machine.disk.copy(), last: watched.last, journal: watched.journal };
      }
      world.agenda.after(random.pick([5, 5, 300]), () => machine.start());
    });
  }

  /** Counts the rare branches. Crashes and reads follow them closely. */
  private readonly watchSteps = (standby: Standby): void => {
    const { state } = standby["options"];
    const unfinished = standby["groups"]["unfinished"];
    const reached = (figure: string, crashChance: number): void => {
      this.count(figure);
      if (this.random.chance(crashChance)) this.crashWithin(2);
      if (this.random.chance(10 * crashChance)) this.visitWithin(2);
    };
    around(standby["groups"], "log", (log, writes) => {
      if (writes.size > 1 && this.random.chance(this.surroundings.limits.stepBytes < 2000 ? 0.01 : 0.15))
        this.crashWithin(1.5);
      return log(writes);
    });
    around(unfinished, "ofRounds", (ofRounds) => {
      const writes = ofRounds();
      if (writes.size > 0) reached("early rounds", 0.05);
      return writes;
    });
    around(unfinished, "addEffects", (addEffects, writes, transaction) => {
      this.hasEarlyDatabases = transaction.changesDatabases;
      if (transaction.changesDatabases) reached("early changes of databases", 0.4);
      else reached("early transactions", 0.005);
      addEffects(writes, transaction);
    });
    around(unfinished, "addNewOwners", (addNewOwners, writes) => {
      const before = [...writes.values()].flat().length;
      addNewOwners(writes);
      if ([...writes.values()].flat().length > before) reached("early owners", 0.3);
    });
    around(state, "overtakeReaders", (overtake) => {
      if (state.hasReaders) this.count("overtaken readers");
      overtake();
    });
  };

  private readonly filesFor = (life: Scheduler): ArchiveFiles => {
    const { random, world } = this;
    const arrives = async (): Promise<void> => {
      await new Promise<void>((resolve) => life.after(random.pick([1, 1, 1, 10, 30]), resolve));
      if (this.phase !== "faults") return;
      if (random.chance(0.003)) this.awayUntilMs = world.agenda.nowMs + random.between(100, 1500);
      if (world.agenda.nowMs < this.awayUntilMs || random.chance(0.005)) throw new Error("the store is away");
    };
    return new ArchiveFiles(new MemoryObjects(world.archive!.objects, arrives), TARGET);
  };

  private readonly count = (figure: string): void => {
    this.figures[figure] = (this.figures[figure] ?? 0) + 1;
  };
}
