// A lone primary, its store and standbys, for scripted runs in simulated time.
import { ArchiveFiles } from "../../../src/storage/archive-files/index";
import { SeededRandom, assert } from "../../../src/base/primitives/index";
import type { Scheduler } from "../../../src/base/primitives/index";
import type { PromoteStandbyRequest, StandbyStatus } from "../../../src/cluster/control/index";
import type { AdministeredNode } from "../../../src/cluster/control/administration/administered-node";
import type { Answer } from "../../../src/cluster/peers/index";
import { ReplyError } from "../../../src/formats/resp/index";
import { STANDBY_LIMITS } from "../../../src/server/standby/standby-limits";
import { LoneMachine } from "../archives/lone-machine";
import { Agenda } from "../cluster/agenda";
import { MemoryObjects } from "../storage/memory-objects";
import { StandbyMachine } from "./standby-machine";

/** One machine's way to the store. */
export interface StoreLink {
  requestMs: number;
  mood: "well" | "away" | "hang" | "readOnly";
}

export type LinkedStandby = StandbyMachine & { readonly link: StoreLink };

const TARGET = "/archive";
const LIMITS = { segmentBytes: 1 << 25, minLogBytesPerBase: 1 << 30, joinedFiles: 400, auditEveryMs: 20_000 };
const PAGE_NAMES = 1000;
const RUN_MS = 3_600_000;
const WAIT_MS = 120_000;

export class LoneRegions {
  readonly agenda = new Agenda();
  readonly objects = new Map<string, Buffer>();
  readonly cold = new Set<string>();
  readonly link: StoreLink = { requestMs: 10, mood: "well" };
  readonly primary: LoneMachine;
  requests = 0;
  private readonly random = new SeededRandom(1);

  private constructor(private readonly shards: number) {
    this.primary = new LoneMachine(this.agenda, this.random.fork());
  }

  /** The script begins with a primary whose archive is on. */
  static async run(shards: number, script: (regions: LoneRegions) => Promise<void>): Promise<void> {
    const regions = new LoneRegions(shards);
    const { agenda } = regions;
    const tick = (): void => agenda.after(1000, tick);
    tick();
    await agenda.run("the script ends", RUN_MS, async () => {
      await regions.startPrimary();
      await regions.startArchive();
      await script(regions);
    });
  }

  async startPrimary(): Promise<void> {
    const openFor = (life: Scheduler) => () => Promise.resolve(this.filesFor(life, this.link));
    await this.primary.start({ shards: this.shards, archive: { limits: LIMITS, openFor } });
  }

  async startArchive(): Promise<void> {
    const request = { target: TARGET, endpoint: "", keyFile: "", keepMs: RUN_MS, maxWaitingBytes: 1 << 30 };
    valueOf(await this.administer(({ archive }) => archive.start(request)));
  }

  administer<T>(work: (node: AdministeredNode) => Promise<T>): Promise<T> {
    return this.primary.inProcess((node) => work(node.control!["network"]["options"].administered));
  }

  async addStandby(delayMs = 0): Promise<LinkedStandby> {
    const link: StoreLink = { requestMs: 10, mood: "well" };
    const nothing = (): void => undefined;
    const filesFor = (life: Scheduler) => this.filesFor(life, link);
    const surroundings = {
      agenda: this.agenda,
      limits: STANDBY_LIMITS,
      filesFor,
      assembled: nothing,
      note: nothing,
    };
    const machine = Object.assign(new StandbyMachine(surroundings, this.random.fork()), { link, delayMs });
    machine.start();
    await this.until(() => machine.running !== undefined);
    return machine;
  }

  /** Resolves with the reason of a refusal, or with "promoted" and the warning when the node runs as a primary. */
  async promote(machine: StandbyMachine, request: Partial<PromoteStandbyRequest> = {}): Promise<string> {
    const whole = { staysPut: false, untilMs: 0, atLeastMs: 0, isForced: false, ...request };
    const answer = (await machine.ask(({ standby }) => standby!.promote(whole)))!;
    if ("refusal" in answer) return answer.refusal.reason;
    await this.until(() => isPromoted(machine));
    return `promoted ${answer.value.problem}`.trimEnd();
  }

  /** Resolves with the time that it has taken. */
  async until(isSo: () => boolean | Promise<boolean>): Promise<number> {
    const beganMs = this.agenda.nowMs;
    while (!(await isSo())) {
      assert(this.agenda.nowMs < beganMs + WAIT_MS, `in time: ${String(isSo)}`);
      await this.pause(50);
    }
    return this.agenda.nowMs - beganMs;
  }

  pause(ms: number): Promise<void> {
    return this.agenda.sleep(ms);
  }

  private filesFor(life: Scheduler, link: StoreLink): ArchiveFiles {
    const wait = (ms: number) => new Promise<void>((resolve) => life.after(ms, resolve));
    const arrives = async (request: string): Promise<void> => {
      // A write comes here twice.
      const share = request === "put" ? 0.5 : 1;
      this.requests += share;
      await wait(link.requestMs * share);
      while (link.mood === "hang") await wait(500);
      if (link.mood === "away" || (link.mood === "readOnly" && request !== "get"))
        throw new Error("Access Denied");
    };
    return new ArchiveFiles(new MemoryObjects(this.objects, arrives, PAGE_NAMES, this.cold), TARGET);
  }
}

export function valueOf<T>(answer: Answer<T> | undefined): T {
  assert(answer !== undefined && "value" in answer, `the call succeeds: ${JSON.stringify(answer)}`);
  return answer.value;
}

export function statusOf({ running }: StandbyMachine): StandbyStatus {
  return running!.standby!.status;
}

export function isPromoted({ running }: StandbyMachine): boolean {
  return running !== undefined && running.standby === undefined;
}

export async function takesWrites(machine: LoneMachine): Promise<boolean> {
  const reply = await machine.send("SET", "probe", "1");
  assert(
    reply === "OK" || (reply instanceof ReplyError && reply.code === "READONLY"),
    `a clear reply: ${String(reply)}`,
  );
  return reply === "OK";
}
