// Lists the store for the window's keeper. The listing shows the files that the store has lost, those that can go, and those to join.
import {
  DamagedFile,
  audit,
  deleteAll,
  holeError,
  isKnown,
  join,
  joinableRuns,
  listingOfAll,
  needlessFiles,
  shardsOf,
  writeWindowCopy,
} from "../../../storage/archive-files/index";
import type {
  ArchiveFiles,
  ArchiveWindow,
  Chain,
  Loss,
  ShardFile,
} from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";
import type { Needs } from "../cluster-scope";
import type { Tenure } from "../moves/tenure";
import type { ArchiveRun } from "./archive-run";
import { PROBE } from "./first-claim";
import type { ArchiverState } from "./shard-archiver";

export interface UpkeepOptions extends Needs<"catalog" | "clock"> {
  readonly lost: (text: string) => void;
}

/** The state from which an audit begins. The window is in the store. */
export interface AuditStart {
  readonly files: ArchiveFiles;
  readonly window: ArchiveWindow;
  readonly horizonMs: number;
  readonly shards: ReadonlyMap<number, ArchiverState>;
}

const AUDITS_PER_WINDOW = 20;
const WHILE_LOST_MS = 2000;
/** A store with very many files is listed for at most this share of the time. */
const MAX_DUTY = 1 / 4;
const MAX_DAMAGED = 1000;

export class Upkeep {
  readonly failures = { audit: "", deletion: "", join: "" };
  /** The findings of the last audit, for the next write of the window. */
  findings: Pick<ArchiveWindow, "losses" | "damaged"> = {};
  /** The shards that need a base after a hole, each with the time of the newest base that it had reported before. */
  lackingBases: ReadonlyMap<number, number | undefined> = new Map();
  /** Names the files that the window needs, and that are in a cold storage class. Empty if there are none. */
  coldFiles = "";
  private damaged: readonly string[] | undefined;
  private dueMs = 0;
  private readonly isBusy = { auditing: false, deleting: false, joining: false };

  constructor(
    private readonly options: UpkeepOptions,
    private readonly run: ArchiveRun,
    private readonly tenure: Tenure,
  ) {}

  /** Whether an audit is urgent, or has found something that this window lacks. */
  hasNewsFor({ losses = [], damaged = [] }: ArchiveWindow): boolean {
    const known = { losses, damaged };
    return this.dueMs === 0 || JSON.stringify({ ...known, ...this.findings }) !== JSON.stringify(known);
  }

  hurry(): void {
    this.dueMs = 0;
  }

  noteDamage(names: readonly string[]): void {
    this.damaged = names.slice(-MAX_DAMAGED);
    this.hurry();
  }

  auditIfDue(start: AuditStart): void {
    if (start.window.spans.length > 0 && this.options.clock.monotonicMs() >= this.dueMs)
      this.begin("auditing", "audit", () => this.audit(start));
  }

  private begin(
    job: keyof Upkeep["isBusy"],
    failure: keyof Upkeep["failures"],
    work: () => Promise<void>,
  ): void {
    if (this.isBusy[job]) return;
    this.isBusy[job] = true;
    void this.tenure.settle(this.run.problemOf(work())).then((problem = "") => {
      this.failures[failure] = problem;
      this.isBusy[job] = false;
    });
  }

  private async audit({ files, window: stored, horizonMs, shards }: AuditStart): Promise<void> {
    const { clock, catalog } = this.options;
    const { limits, setting } = this.run;
    const beganMs = clock.monotonicMs();
    const everyMs = Math.min(limits.auditEveryMs, setting.keepMs / AUDITS_PER_WINDOW);
    this.dueMs = beganMs + everyMs;
    const window = { ...stored, ...this.findings, damaged: this.damaged ?? stored.damaged ?? [] };
    const { groups } = catalog.routes.catalog;
    const ids = [...new Set([...shardsOf(window.spans), ...groups.map(({ id }) => id)])];
    const found = { losses: [] as Loss[], chains: [] as Chain[], needless: [] as (readonly ShardFile[])[] };
    const all = await listingOfAll(files);
    for (const shard of ids) {
      const { listing, chains, losses } = await audit(files, window, shard, all.of(shard));
      const current = shards.get(shard)?.history;
      found.losses.push(...losses);
      found.chains.push(...chains);
      // Without an answer, a new history of the shard could be taken for an old one.
      if (current !== undefined || !groups.some(({ id, isRemoved }) => id === shard && !isRemoved))
        found.needless.push(needlessFiles(listing, { spans: window.spans, chains, current, horizonMs }));
    }
    this.tenure.check();
    const needless = found.needless.flat();
    this.coldFiles = coldText(files, all.cold, found.chains, needless);
    this.publish(files, window, found.losses, shards);
    const waitMs = this.lackingBases.size > 0 ? Math.min(WHILE_LOST_MS, everyMs) : everyMs;
    if (this.dueMs > 0) this.dueMs = beganMs + Math.max(waitMs, (clock.monotonicMs() - beganMs) / MAX_DUTY);

    await writeWindowCopy(files, { ...window, ...this.findings });
    this.tenure.check();
    this.begin("deleting", "deletion", () => this.prune(files, needless));
    this.begin("joining", "join", () => this.join(files, found.chains, all.cold));
  }

  private publish(
    files: ArchiveFiles,
    window: ArchiveWindow,
    losses: readonly Loss[],
    shards: AuditStart["shards"],
  ): void {
    const [first, ...more] = losses.filter((loss) => !isKnown(loss, window));
    const others = more.length === 0 ? "" : ` The log has ${more.length} more of these holes.`;
    if (first !== undefined) this.options.lost(holeError(files, first.shard, first).message + others);
    this.findings = { losses, damaged: window.damaged ?? [] };
    const newest = window.spans.at(-1)!.shards;
    const open = losses.filter(
      ({ shard, history, toMs }) =>
        toMs === undefined &&
        newest[shard]?.removedMs === undefined &&
        shard in newest &&
        (newest[shard]!.history ?? 0) === history,
    );
    this.lackingBases = new Map(open.map(({ shard }) => [shard, shards.get(shard)?.baseMs]));
  }

  private async prune(files: ArchiveFiles, needless: readonly ShardFile[]): Promise<void> {
    // A store that refuses deletions should not be found out only when the first files are old.
    if (needless.length === 0) await files.delete(PROBE);
    await deleteAll(files, needless);
    this.run.statistics.prunedTotal += needless.length;
  }

  private async join(
    files: ArchiveFiles,
    chains: readonly Chain[],
    cold: ReadonlySet<string>,
  ): Promise<void> {
    for (const chain of chains) {
      for (const run of joinableRuns(chain, this.run.limits.joinedFiles)) {
        this.tenure.check();
        if (run.some(({ name }) => cold.has(name))) continue;
        try {
          await join(files, chain, run);
          this.run.statistics.joinedTotal++;
        } catch (error) {
          if (error instanceof DamagedFile)
            return this.noteDamage([...(this.findings.damaged ?? []), error.file]);
          // The file was pruned or joined since the listing, or the next audit reports it.
          if (!(error instanceof BasaltError) || error.code !== "ARCHIVE_MISSING") throw error;
        }
      }
    }
  }
}

function coldText(
  files: ArchiveFiles,
  cold: ReadonlySet<string>,
  chains: readonly Chain[],
  needless: readonly ShardFile[],
): string {
  const going = new Set(needless.map(({ name }) => name));
  const [first, ...more] = chains
    .flatMap(({ bases, segments }) => [...bases, ...segments])
    .filter(({ name }) => cold.has(name) && !going.has(name));
  if (first === undefined) return "";
  const subject = `${files.pathOf(first.name)} ${more.length === 0 ? "is" : `and ${more.length} more files are`}`;
  return `${subject} in a cold storage class, which a restore cannot read. Exclude the archive from that lifecycle rule, and restore the files in the store.`;
}
