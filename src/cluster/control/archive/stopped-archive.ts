// A standby takes a silent window for a lost primary. So after `archive stop`, the leader of group 1 marks the window, and tries until the store
// has taken the mark. If a standby has been promoted meanwhile, the cluster learns that here.
import { existingWindow, writeWindow } from "../../../storage/archive-files/index";
import type { OpenArchive } from "../../../storage/archive-files/index";
import { BasaltError, Level } from "../../../base/primitives/index";
import { notReady } from "../../../database/kv/index";
import type { GroupSession, NotReady } from "../../../database/kv/index";
import type { Needs } from "../cluster-scope";
import { Tenure } from "../moves/tenure";
import { MORE_UNMARKED_ROW, SETTING_ROW, UNMARKED_ROW, unmarkedArchivesOf } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";
import type { SwitchState } from "./switch-state";

export interface StoppedArchiveOptions extends Needs<
  "evaluator" | "scheduler" | "storage" | "logger" | "level"
> {
  readonly clusterId: () => string;
  readonly openArchive: OpenArchive;
}

const RETRY_MS = 10_000;
/** For a window that no keeper has taken yet. */
const NO_KEEPER = { id: "none", term: 0, index: 0 };

interface Marking {
  readonly tenure: Tenure;
  hasFailed: boolean;
}

export class StoppedArchive {
  /** By `startedMs`. Each store has its own, because one may be gone for good. */
  private readonly markings = new Map<number, Marking>();

  constructor(
    private readonly options: StoppedArchiveOptions,
    private readonly switchState: SwitchState,
  ) {}

  /** The archives that lack their marks. */
  get unmarked(): readonly ArchiveSetting[] {
    return unmarkedArchivesOf(this.options.storage);
  }

  /** Its mark is still missing, and no try has failed. */
  isMarking({ startedMs }: ArchiveSetting): boolean {
    return (
      this.unmarked.some((each) => each.startedMs === startedMs) &&
      this.markings.get(startedMs)?.hasFailed !== true
    );
  }

  /** Call this before the setting is deleted. Resolves with undefined if the leadership is lost. */
  remember(setting: ArchiveSetting): Promise<"remembered" | "lowLevel" | undefined> {
    const { evaluator, scheduler, level } = this.options;
    const tenure = new Tenure(evaluator, scheduler);
    const mayAdd = this.unmarked.length > 0 && level.use(Level.stoppedArchives);
    const add = (session: GroupSession): "remembered" | "lowLevel" | NotReady => {
      const others = unmarkedBeside(setting, session);
      if (others === notReady) return notReady;
      if (others.length > 0 && !mayAdd) return "lowLevel";
      putUnmarked(session, [...others, setting]);
      return "remembered";
    };
    return tenure.settle(tenure.evaluate(add));
  }

  poll(): void {
    const { evaluator, scheduler, clusterId } = this.options;
    const settings = evaluator.available && clusterId() !== "" ? this.unmarked : [];
    for (const [startedMs, { tenure }] of this.markings) {
      if (!settings.some((each) => each.startedMs === startedMs)) tenure.end();
      if (tenure.isOver) this.markings.delete(startedMs);
    }
    for (const setting of settings) {
      if (this.markings.has(setting.startedMs)) continue;
      const marking = { tenure: new Tenure(evaluator, scheduler), hasFailed: false };
      this.markings.set(setting.startedMs, marking);
      void marking.tenure.settle(this.finish(setting, marking));
    }
  }

  end(): void {
    for (const { tenure } of this.markings.values()) tenure.end();
  }

  private async finish(setting: ArchiveSetting, marking: Marking): Promise<void> {
    const { tenure } = marking;
    const { clusterId, storage, logger } = this.options;
    const { target, endpoint, cluster } = setting;
    const isInUse = (current = SETTING_ROW.read(storage)): boolean =>
      current?.target === target && current.endpoint === endpoint;
    // The row may have come with a checkpoint of another cluster.
    while (cluster === clusterId() && !isInUse()) {
      try {
        if (await this.mark(setting, tenure)) break;
      } catch (error) {
        if (!(error instanceof BasaltError)) throw error;
        tenure.check();
        if (!marking.hasFailed)
          logger.warn({ target, problem: error.message }, "the archive does not know yet that it is stopped");
        marking.hasFailed = true;
        await tenure.sleep(RETRY_MS);
      }
    }
    await tenure.evaluate((session) => {
      const others = unmarkedBeside(setting, session);
      return others === notReady ? notReady : putUnmarked(session, others);
    });
  }

  /** Resolves with false if the window has changed meanwhile. */
  private async mark(setting: ArchiveSetting, tenure: Tenure): Promise<boolean> {
    const files = await this.options.openArchive(setting);
    try {
      const { window, version } = await existingWindow(files);
      tenure.check();
      if (window.cluster !== setting.cluster) return true;
      await this.switchState.hear(window.successor, tenure);
      const keeper = { ...(window.keeper ?? NO_KEEPER), hasStopped: true };
      const successor = this.switchState.successorAfter(window.successor);
      return await writeWindow(files, { ...window, keeper, successor }, version);
    } finally {
      files.close();
    }
  }
}

function unmarkedBeside({ startedMs }: ArchiveSetting, session: GroupSession): ArchiveSetting[] | NotReady {
  const [first, more] = [session.get(UNMARKED_ROW.key), session.get(MORE_UNMARKED_ROW.key)];
  if (first === notReady || more === notReady) return notReady;
  if (typeof first !== "string") return [];
  const all = [
    UNMARKED_ROW.decode(first),
    ...(typeof more === "string" ? MORE_UNMARKED_ROW.decode(more) : []),
  ];
  return all.filter((each) => each.startedMs !== startedMs);
}

function putUnmarked(session: GroupSession, [first, ...more]: readonly ArchiveSetting[]): void {
  if (first === undefined) session.delete(UNMARKED_ROW.key);
  else session.put(UNMARKED_ROW.key, UNMARKED_ROW.encode(first));
  if (more.length === 0) session.delete(MORE_UNMARKED_ROW.key);
  else session.put(MORE_UNMARKED_ROW.key, MORE_UNMARKED_ROW.encode(more));
}
