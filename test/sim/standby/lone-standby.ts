// A standby in the simulator `archives`. It crashes, and is sometimes down for a minute, while the archive loses files and begins new histories.
// Its keys must always be a state that the primary had, in the order of its one client. It must follow by itself when the faults have ended.
import { assert } from "../../../src/base/primitives/index";
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { StandbyStatus } from "../../../src/cluster/control/index";
import type { ArchiveWorld } from "../archives/archive-world";
import { STANDBY_LIMITS } from "../../../src/server/standby/standby-limits";
import { around } from "../hooks";
import { StandbyMachine } from "./standby-machine";

const READ_EVERY_MS = 3000;
/** The clocks of the two machines differ by less. */
const SLACK_MS = 1000;
const NOTICE_MS = 15_000;

export class LoneStandby {
  private readonly machine: StandbyMachine;
  /** The newest write that a read has shown. */
  private shown = 0;
  /** The same for the first read of this directory. A first build ignores the delay if the window is too young. */
  private first: number | undefined;
  private startedMs = 0;
  private wasDownLong = false;
  private mayHaveGaps = false;
  private isCalm = false;
  private isReading = false;

  constructor(
    private readonly world: ArchiveWorld,
    private readonly random: SeededRandom,
  ) {
    this.machine = new StandbyMachine(
      {
        agenda: world.agenda,
        limits: { ...STANDBY_LIMITS, stepBytes: random.pick([1, 1, 2000]) },
        filesFor: (life) => world.filesFor(life),
        assembled: (standby) => {
          const groups = standby["groups"];
          this.startedMs = world.rightMs;
          around(groups, "show", (show, times) => {
            show(times);
            if (this.first === undefined || random.chance(0.2))
              world.agenda.after(0, () => world.agenda.begin(() => this.read()));
          });
        },
        note: (event) => this.happened(event),
      },
      random.fork(),
    );
    this.machine.delayMs = random.pick([0, 0, 5000, 20_000]);
  }

  start(mayHaveGaps: boolean): void {
    const { world, machine, random } = this;
    this.mayHaveGaps = mayHaveGaps;
    machine.start();
    world.agenda.begin(async () => {
      for (; ; await world.pause(READ_EVERY_MS)) await this.read();
    });
    world.agenda.begin(async () => {
      for (
        await world.pause(random.between(0, 20_000));
        !this.isCalm;
        await world.pause(random.between(0, 40_000))
      ) {
        const downMs = random.pick([10, 10, 8000, 30_000]);
        world.note(`standby: is down for ${downMs} ms`);
        this.wasDownLong ||= downMs > 10;
        machine.crash();
        await world.pause(downMs);
        machine.start();
      }
    });
  }

  calm(): void {
    this.isCalm = true;
  }

  /** The client's next write follows at once. So writes of several shards share a millisecond. */
  wantsBurst(): boolean {
    return this.random.chance(0.4);
  }

  /** The store has been failing for a long time. */
  checkOutage(): void {
    const { world, status } = this;
    if (
      status === undefined ||
      world.rightMs - this.startedMs < NOTICE_MS ||
      !["away", "hang"].includes(world.mood)
    )
      return;
    assert(
      status.cause === "store" || status.cause === "rebuild",
      `the standby names a store that fails: ${JSON.stringify(status)}`,
    );
    world.count("outages that a standby has named");
  }

  /** The primary has had the state `last` for a long time. */
  async checkEnd(last: number): Promise<void> {
    const { world } = this;
    while (this.isReading) await world.pause(1);
    await this.read();
    const { status } = this;
    assert(
      status?.problem === "" && !status.isBehind && this.shown === last,
      `the standby follows by itself, to write ${last}, but has ${this.shown}: ${JSON.stringify(status)}`,
    );
  }

  private get status(): StandbyStatus | undefined {
    return this.machine.running?.standby?.status;
  }

  private happened(event: string): void {
    const { world, machine } = this;
    world.note(`standby: ${event} ${this.status?.problem ?? ""}`);
    if (event === "new directory") {
      this.first = undefined;
      world.count("directories of the standby");
    }
    if (event !== "rebuild") return;
    const { problem } = this.status!;
    const mayFallOut =
      world.keepMs < 60_000 && (this.wasDownLong || world.hasHadOutage || machine.delayMs > 0);
    assert(
      !world.isWhole || this.mayHaveGaps || mayFallOut,
      `the standby starts again only if it has to: ${problem}`,
    );
    world.count(`new starts after ${/history|gap|window|lost/.exec(problem.replace("window has", ""))![0]}`);
  }

  private async read(): Promise<void> {
    const { world, machine } = this;
    if (machine.running === undefined || this.isReading) return;
    this.isReading = true;
    const keys = await machine.lone.send("KEYS", "*");
    this.isReading = false;
    if (keys === undefined) return;
    const newest = world.newestAmong(keys);
    const path = this.pathTo(newest);
    // A directory that was put back has a new history.
    assert(
      path.includes(this.shown) || (this.first === undefined && world.hasForked),
      `the standby does not go from write ${this.shown} to ${newest}`,
    );
    this.first ??= newest;
    this.shown = newest;
    const limitMs = world.rightMs - machine.delayMs + SLACK_MS;
    const early = path.find(
      (number) =>
        number > this.first! &&
        world.writes[number]!.hadRightClock === true &&
        world.writes[number]!.sentMs > limitMs,
    );
    assert(early === undefined, `the standby delays write ${early}`);
    world.count("reads of the standby");
  }

  private pathTo(newest: number): number[] {
    const path = [];
    for (let number = newest; number >= 0; number = this.world.writes[number]!.parent) path.push(number);
    return path;
  }
}
