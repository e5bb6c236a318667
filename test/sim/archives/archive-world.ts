// Continuous backup of a lone node, while its store loses, damages, delays and refuses, its directory goes back, a copy of it runs beside it,
// and its clock is wrong. Whenever the status is content a minute after a fault, every moment of the window must restore to a state that
// the node had. At the end, the archive must have healed by itself.
//
// Each write adds keys with its number. The writes form a tree, which forks where a directory is put back. A state is a path from its root.
import {
  ArchiveFiles,
  existingWindow,
  latestOf,
  spanAt,
  timesOf,
  verify,
} from "../../../src/storage/archive-files/index";
import type { OpenArchive } from "../../../src/storage/archive-files/index";
import { ERA_MS, assert, eraOf, errorText } from "../../../src/base/primitives/index";
import type { Scheduler, SeededRandom } from "../../../src/base/primitives/index";
import type { ArchiveStatus } from "../../../src/cluster/control/index";
import type { Reply } from "../../../src/formats/resp/index";
import { Agenda } from "../cluster/agenda";
import { SimulationFailure } from "../simulation-failure";
import { LoneStandby } from "../standby/lone-standby";
import type { MemoryDisk } from "../storage/memory-disk";
import { MemoryObjects } from "../storage/memory-objects";
import type { Features, Figures, Swarm } from "../swarm";
import { LoneMachine, inRestored } from "./lone-machine";
import type { LoneSettings } from "./lone-machine";

/** Its times are those of a right clock. */
interface Write {
  readonly parent: number;
  readonly keys: readonly string[];
  readonly sentMs: number;
  readonly hadRightClock?: boolean;
  /** The latest time at which this may have been the newest write. */
  replacedMs: number;
}

const TARGET = "/archive";
const DAY_MS = 86_400_000;
/** The promise is a minute. */
const NOTICE_MS = 45_000;
/** The clocks of two machines, and of a process and its machine, differ by less. */
const SLACK_MS = 700;
const FAULTS = [
  "restart",
  "putBack",
  "rival",
  "wrongClock",
  "lose",
  "damage",
  "away",
  "hang",
  "deny",
] as const;

export const ARCHIVE_FEATURES = {
  standby: { chance: 0.4 },
  /** Most faults are wrong clocks, so that one often follows another. */
  "wrong-clocks": { chance: 0.25 },
} satisfies Features;

export class ArchiveWorld {
  readonly agenda = new Agenda();
  private readonly random: SeededRandom;
  readonly objects = new Map<string, Buffer>();
  private readonly machine: LoneMachine;
  private readonly settings: LoneSettings;
  readonly keepMs: number;
  readonly writes: Write[] = [{ parent: -1, keys: [], sentMs: 0, replacedMs: 0 }];
  private readonly copies: MemoryDisk[] = [];
  private readonly wrongTimes: { readonly fromMs: number; readonly toMs: number }[] = [];
  private readonly notes: string[] = [];
  private readonly figures: Record<string, number> = {};
  mood: "well" | "away" | "hang" | "put" | "delete" = "well";
  private writesEveryMs = 0;
  /** The node's newest write at the end. */
  private last = 0;
  /** No fault has taken moments away. */
  isWhole = true;
  hasForked = false;
  hasHadOutage = false;
  private readonly standby: LoneStandby | undefined;

  constructor(private readonly swarm: Swarm<keyof typeof ARCHIVE_FEATURES>) {
    const random = swarm.random("archive");
    this.random = random;
    this.machine = new LoneMachine(this.agenda, random.fork());
    this.keepMs = random.pick([40_000, DAY_MS, DAY_MS]);
    const limits = {
      segmentBytes: random.pick([1000, 50_000]),
      minLogBytesPerBase: random.pick([5000, 1 << 30]),
      joinedFiles: random.pick([3, 10, 400]),
      auditEveryMs: random.pick([3000, 20_000]),
    };
    this.settings = {
      shards: random.pick([1, 3]),
      keepEntries: random.pick([5, 10_000]),
      archive: { limits, openFor: this.openFor },
    };
    this.standby = swarm.has("standby") ? new LoneStandby(this, swarm.random("standby")) : undefined;
  }

  async run(): Promise<Figures> {
    const tick = (): void => this.agenda.after(1000, tick);
    tick();
    try {
      await this.agenda.run("the run ends", 3_600_000, () => this.script());
      if (this.standby === undefined) await this.checkWindow();
    } catch (error) {
      throw new SimulationFailure(
        this.swarm.seed,
        this.agenda.step,
        errorText(error),
        this.notes.join("\n"),
        error,
      );
    }
    return this.figures;
  }

  private async script(): Promise<void> {
    const { machine, random } = this;
    await this.start(machine);
    const place = { target: TARGET, endpoint: "", keyFile: "", keepMs: this.keepMs };
    const request = { ...place, maxWaitingBytes: random.pick([3000, 1 << 30, 1 << 30]) };
    const started = await machine.inProcess((node) =>
      node.control!["network"]["options"].administered.archive.start(request),
    );
    assert("value" in started, "the archive starts");
    this.standby?.start(request.maxWaitingBytes < 1 << 30);
    this.writesEveryMs = 400;
    await this.pause(6000);
    const firstMs = this.rightMs - 3500;
    for (let faults = random.between(1, 4); faults > 0; faults--) {
      this.writesEveryMs = random.pick([0, 200, 700]);
      await this.restart(machine, () => void this.copies.push(machine.disk.copy()));
      await this.pause(random.between(0, 8000));
      const choice = this.swarm.random(`fault-${faults}`);
      const fault = this.swarm.has("wrong-clocks") && choice.chance(0.7) ? "wrongClock" : choice.pick(FAULTS);
      if (!this.swarm.allows(`fault-${faults}`)) continue;
      this.swarm.parts.set(`fault-${faults}`, `fault-${faults} (${fault})`);
      this.note(fault);
      await this[fault]();
      await this.pause(random.pick([0, 3000, 12_000]));
    }
    this.note("calm");
    this.standby?.calm();
    this.writesEveryMs = 700;
    await this.pause(NOTICE_MS);
    this.writesEveryMs = 0;
    await this.pause(NOTICE_MS);
    const { isBehind, isFailing, problems, windows, lagMs } = await this.status();
    assert(!isBehind && !isFailing && lagMs < 5000, `the archive heals by itself: ${problems.join(" ")}`);
    if (this.isWhole && this.keepMs === DAY_MS)
      assert(
        windows.some(({ fromMs, toMs }) => fromMs <= firstMs && firstMs <= toMs),
        "the window keeps its first moments",
      );
    const { joinedTotal, prunedTotal } = machine.node!.control!.archiving.statistics;
    Object.assign(this.figures, { "joined files": joinedTotal, "pruned files": prunedTotal });
    this.last = await this.stateOf(machine);
    await this.standby?.checkEnd(this.last);
  }

  private async restart(machine = this.machine, meanwhile = (): void => undefined): Promise<void> {
    const wrong = this.wrongTimes.find(({ toMs }) => this.rightMs < toMs);
    machine.losePower();
    meanwhile();
    await this.pause(this.random.pick([100, 100, 15_000]));
    await this.start(machine);
    // The window has not heard the right time yet, so nothing tells when the wrong one has ended.
    if (wrong !== undefined) this.noteWrongTime(wrong.fromMs);
  }

  private putBack(): Promise<void> {
    [this.isWhole, this.hasForked] = [false, true];
    return this.restart(this.machine, () => {
      this.machine.disk = this.random.pick(this.copies).copy();
    });
  }

  private async rival(): Promise<void> {
    [this.isWhole, this.hasForked] = [false, true];
    const rival = new LoneMachine(this.agenda, this.random.fork(), this.random.pick(this.copies).copy());
    await this.start(rival);
    await this.pause(this.random.between(1000, 15_000));
    if (this.random.chance(0.5)) await this.restart();
    await this.pause(this.random.between(1000, 15_000));
    rival.losePower();
  }

  private async wrongClock(): Promise<void> {
    const { machine, random } = this;
    const fromMs = this.rightMs;
    await this.restart(machine, () => {
      machine.clock.leapMs = random.pick([-30, 30, 365]) * DAY_MS;
    });
    await this.pause(random.pick([500, 6000, 25_000]));
    await (random.chance(0.2)
      ? this.putBackWithRightClock()
      : this.restart(machine, () => {
          machine.clock.leapMs = 0;
        }));
    this.noteWrongTime(fromMs);
  }

  private noteWrongTime(fromMs: number): void {
    this.wrongTimes.push({ fromMs, toMs: this.rightMs + 3000 });
  }

  private putBackWithRightClock(): Promise<void> {
    this.machine.losePower();
    this.machine.clock.leapMs = 0;
    return this.putBack();
  }

  private async lose(): Promise<void> {
    const { random } = this;
    const kinds = [/./, /^window$/, /^window/, /segments/, /bases/, /^shard-1/];
    const [kind, share] = [random.pick(kinds), random.pick([0.05, 0.5, 1, 1])];
    this.note(`${share} of ${kind.source}`);
    this.isWhole = false;
    const lose = (): void => {
      for (const name of [...this.objects.keys()])
        if (kind.test(name) && random.chance(share)) this.objects.delete(name);
    };
    if (random.chance(0.3)) await this.restart(this.machine, lose);
    else lose();
  }

  /** Only `verify` reads all files. It tells the cluster. */
  private async damage(): Promise<void> {
    this.isWhole = false;
    const name = this.random.pick(
      [...this.objects.keys()].filter((each) => each.startsWith("shard")).concat("none"),
    );
    const bytes = Buffer.from(this.objects.get(name) ?? "x");
    bytes[this.random.below(bytes.length)]! ^= 1;
    this.objects.set(name, bytes);
    this.note(name);
    await this.pause(NOTICE_MS);
    const { damaged } = await verify(this.files, () => undefined);
    await this.machine.inProcess((node) =>
      node.control!["network"]["options"].administered.archive.noteDamage({ files: damaged }),
    );
    await this.pause(8000);
  }

  private away(): Promise<void> {
    return this.outage("away");
  }

  private hang(): Promise<void> {
    return this.outage("hang");
  }

  private deny(): Promise<void> {
    return this.outage(this.random.pick(["put", "delete"] as const));
  }

  private async outage(mood: typeof this.mood): Promise<void> {
    // Before the first listing, deletions wait for moments to be there.
    await this.pause(15_000);
    this.mood = mood;
    this.hasHadOutage = true;
    await this.pause(NOTICE_MS);
    const { isFailing, problems } = await this.status();
    assert(
      isFailing && problems.some((text) => text.includes(TARGET)),
      `the status names a store that fails: ${mood}`,
    );
    this.standby?.checkOutage();
    this.mood = "well";
  }

  private readonly openFor =
    (life: Scheduler): OpenArchive =>
    () =>
      Promise.resolve(this.filesFor(life));

  filesFor(life: Scheduler): ArchiveFiles {
    const wait = (ms: number) => new Promise<void>((resolve) => life.after(ms, resolve));
    const arrives = async (request: string): Promise<void> => {
      await wait(this.random.pick([1, 1, 10, 80]));
      while (this.mood === "hang") await wait(500);
      if (this.mood === "away" || this.mood === request) throw new Error("Access Denied");
    };
    return new ArchiveFiles(new MemoryObjects(this.objects, arrives), TARGET);
  }

  private async start(machine: LoneMachine): Promise<void> {
    const node = await machine.start(this.settings);
    const state = await this.stateOf(machine);
    this.note(`starts with write ${state}`);
    this.agenda.begin(async () => {
      for (
        let parent = state;
        machine.node === node;
        await this.pause(this.standby?.wantsBurst() === true ? 0 : this.writesEveryMs || 100)
      ) {
        if (this.writesEveryMs === 0) continue;
        const number = this.writes.length;
        const keys = Array.from({ length: this.random.pick([1, 1, 3]) }, (_, at) => `${number}:${at}`);
        this.writes.push({
          parent,
          keys,
          sentMs: this.rightMs,
          hadRightClock: machine.clock.leapMs === 0,
          replacedMs: 0,
        });
        const reply = await machine.send("MSET", ...keys.flatMap((key) => [key, "x"]));
        if (reply === undefined) return;
        if (reply !== "OK") continue;
        this.writes[parent]!.replacedMs = Math.max(this.writes[parent]!.replacedMs, this.rightMs);
        parent = number;
      }
    });
  }

  /** The number of the newest write. */
  private async stateOf(machine: LoneMachine): Promise<number> {
    return this.newestAmong(await machine.send("KEYS", "*"));
  }

  newestAmong(keys: Reply | undefined): number {
    assert(Array.isArray(keys), `the node lists its keys: ${JSON.stringify(keys)}`);
    const newest = Math.max(0, ...keys.map((key) => parseInt(String(key))));
    const path = [];
    for (let number = newest; number > 0; number = this.writes[number]!.parent)
      path.push(...this.writes[number]!.keys);
    assert(
      keys.map(String).sort().join() === path.sort().join(),
      `the keys up to write ${newest} are a state that the node had`,
    );
    return newest;
  }

  private async checkWindow(): Promise<void> {
    const { files, random } = this;
    const { problems } = await verify(files, () => undefined);
    assert(problems.length === 0, `verify is content: ${problems.join(" ")}`);
    const { window } = await existingWindow(files);
    const restored = (ms: number, span = spanAt(window, ms)!): Promise<number> => {
      this.note(`the moment ${ms} is restored`);
      const moment = { ms: eraOf(span.toMs) * ERA_MS + ms, counter: 0xffff };
      return inRestored({ files, window, span, moment }, this.agenda.nowMs + 1000, (machine) =>
        this.stateOf(machine),
      );
    };
    const latest = latestOf(window)!;
    assert((await restored(latest.ms, latest.span)) === this.last, "the latest moment has the node's data");
    const beganMs = this.rightMs - this.agenda.nowMs;
    for (const { fromMs, toMs } of timesOf(window)) {
      assert(fromMs >= beganMs - SLACK_MS, "the window has no moment from before the node's first start");
      for (const ms of [fromMs, toMs, random.between(Math.min(Math.max(fromMs, beganMs), toMs), toMs)].map(
        Math.round,
      )) {
        const { sentMs, replacedMs } = this.writes[await restored(ms)]!;
        const isSure =
          ms >= beganMs && !this.wrongTimes.some((each) => each.fromMs - SLACK_MS <= ms && ms <= each.toMs);
        // Without the later write, the state may have lasted in a history that was given up.
        const isInTime =
          sentMs - SLACK_MS <= ms && (ms <= replacedMs + SLACK_MS || replacedMs === 0 || !this.isWhole);
        assert(
          isInTime || !isSure,
          `the moment ${ms} has the state of its time, not that of ${sentMs} to ${replacedMs}`,
        );
        this.count("restored moments");
      }
    }
  }

  private async status(): Promise<ArchiveStatus> {
    const answer = await this.machine.inProcess((node) =>
      node.control!["network"]["options"].administered.archive.status(),
    );
    assert("value" in answer, "the node has a status");
    return answer.value;
  }

  private get files(): ArchiveFiles {
    return new ArchiveFiles(new MemoryObjects(this.objects), TARGET);
  }

  get rightMs(): number {
    return this.machine.clock.wallMs() - this.machine.clock.leapMs;
  }

  note(text: string): void {
    this.notes.push(`${this.rightMs}: ${text}`);
    if ((FAULTS as readonly string[]).includes(text)) this.count(text);
  }

  count(name: string): void {
    this.figures[name] = (this.figures[name] ?? 0) + 1;
  }

  pause(ms: number): Promise<void> {
    return this.agenda.sleep(ms);
  }
}
