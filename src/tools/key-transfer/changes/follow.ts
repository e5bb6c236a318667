// `basalt import redis://… --follow`: copies a live source and then follows its changes, until the user switches over.
//
//   each master ──▶ its upstream ──▶ key-loader, then stream-applier ──▶ Basalt
//
// When the connection to a master was interrupted, it continues where it stopped, also at a new master. If that no longer knows
// the place, for example after a restart, the data of all masters are copied again. Basalt notes in a key how far it is, so its
// restarts cost nothing. Time series go another way (series/changed-series.ts).
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../../base/primitives/index";
import { DumpLoad, checkDump, keptIn, piecesOf } from "../dump-reading";
import type { Pieces } from "../dump-reading";
import type { ProgressLine } from "../../terminal/index";
import { isPassing } from "../redis-connection";
import { SeriesFollower } from "../series/series-follower";
import { receiveDumps } from "../servers/upstream";
import { SourceServers } from "../servers/source-servers";
import type { SourceOptions } from "../servers/source-servers";
import type { SpillQueue } from "../spill-queue";
import { KeyDeferral } from "./deferred-expiry";
import { Upstreams } from "./upstreams";
import { ImportTarget } from "./import-target";
import type { ReplacingOptions } from "./import-target";
import type { ImportCheckpoint } from "./marker";
import { StreamApplier } from "./stream-applier";
import { CopyOutdated } from "./translator";

const RETRY_MS = 250;
/** After Ctrl-C, Redis may be away for this long. Then the command ends without knowing whether Basalt has everything. */
const END_TIMEOUT_MS = 3000;
/** After Ctrl-C, a time series that cannot be read is tried for this long. */
const SERIES_TIMEOUT_MS = 10_000;
const UNREACHABLE = "Redis cannot be reached any more.";
const WITHOUT_FOLLOW =
  "--follow needs PSYNC. Stop the writers, and import without --follow: that copies the keys one by one.";

export interface FollowOptions {
  readonly source: SourceOptions;
  readonly target: ReplacingOptions;
  /** Calls its argument when the user wants to end the command. */
  readonly onInterrupt: ((handler: () => void) => void) | undefined;
}

/** Returns whether Basalt has everything that Redis had when the user ended the command. */
export async function follow(options: FollowOptions, progress: ProgressLine): Promise<boolean> {
  const follower = new Follower(options, progress);
  try {
    return await follower.run();
  } catch (error) {
    if (!(error instanceof BasaltError) || error.code !== "NO_REPLICATION") throw error;
    throw new BasaltError(error.code, `${error.message} ${WITHOUT_FOLLOW}`, { cause: error });
  } finally {
    follower.close();
  }
}

/** The user has ended the command during a copy. */
class Interrupted extends Error {}

class Follower {
  private readonly target: ImportTarget;
  private group: Upstreams | undefined;
  private series: SeriesFollower | undefined;
  /** The first attempt of a new import must reach the source, so that a mistake shows at once. */
  private isFirstAttempt = true;
  private isInterrupted = false;
  private lastComplaint = "";

  constructor(
    private readonly options: FollowOptions,
    private readonly progress: ProgressLine,
  ) {
    this.target = new ImportTarget(options.target, progress);
    options.onInterrupt?.(() => {
      this.isInterrupted = true;
      this.group?.wakeUp();
    });
  }

  close(): void {
    this.group?.close();
    this.series?.close();
    this.target.close();
  }

  async run(): Promise<boolean> {
    const place = await this.target.place();
    if (place === undefined) await this.target.check();
    else this.isFirstAttempt = false;
    const servers = await this.findServers();
    if (servers === undefined) return this.end(place, UNREACHABLE);
    let applier: StreamApplier | undefined;
    if (place?.layout === this.layoutOf(servers.layout)) {
      // The marker does not say which series were still to be read.
      this.newSeries(servers).changed.addAll();
      applier = this.newApplier(place);
    } else if (place !== undefined)
      this.progress.say("The slots or the database map have changed. All data are copied again.");
    for (;;) {
      if (applier === undefined && this.isInterrupted) return this.end(undefined);
      applier ??= await this.copy(servers);
      if (applier === undefined) continue;
      try {
        const doubt = await this.applyUntilEnd(this.group ?? this.groupFor(servers), applier);
        applier.refusals += this.series!.finish();
        return await this.end(applier.outcome, doubt);
      } catch (error) {
        if (!(error instanceof CopyOutdated)) throw error;
        this.progress.say(`${error.message} All data are copied again.`);
        applier = undefined;
      }
    }
  }

  /** Returns undefined if the user ends the command and the source stays away. */
  private async findServers(): Promise<SourceServers | undefined> {
    for (;;) {
      try {
        return await SourceServers.find(this.options.source);
      } catch (error) {
        await this.waitAfter(error, "Trying again.");
      }
      if (this.isInterrupted) return undefined;
    }
  }

  private async waitAfter(error: unknown, remedy: string): Promise<void> {
    if (this.isFirstAttempt || !isPassing(error)) throw error;
    if (error.message !== this.lastComplaint) this.progress.say(`${error.message} ${remedy}`);
    this.lastComplaint = error.message;
    await sleep(RETRY_MS);
  }

  private layoutOf(slots: string): string {
    const text = slots + this.options.target.databases.text;
    return text === "" ? "" : createHash("sha256").update(text).digest("hex").slice(0, 16);
  }

  /** The upstreams for the masters as they are now. */
  private groupFor(servers: SourceServers): Upstreams {
    if (this.group?.layout !== servers.layout) {
      this.group?.close();
      this.group = new Upstreams(servers, this.progress);
    }
    this.group.followMasters();
    return this.group;
  }

  private newSeries(servers: SourceServers): SeriesFollower {
    this.series?.close();
    this.series = new SeriesFollower(servers, this.options.target, this.progress);
    return this.series;
  }

  private newApplier(place: ImportCheckpoint): StreamApplier {
    const [{ databases }, series] = [this.options.target, this.series!.changed];
    return new StreamApplier(place, { databases, series, warn: (sentence) => this.progress.say(sentence) });
  }

  /** Copies all data. Returns undefined if that has to begin again. */
  private async copy(servers: SourceServers): Promise<StreamApplier | undefined> {
    const { progress } = this;
    let load: DumpLoad | undefined;
    try {
      await servers.refresh();
      const group = this.groupFor(servers);
      const { upstreams, layout } = group;
      await servers.checkSlotsRest(layout);
      progress.restart();
      progress.say(`Copying all data of ${servers.name}.`);
      await group.warnIfBlind();
      const positions = await receiveDumps(upstreams, progress, () => this.checkInterrupted());
      this.isFirstAttempt = false;
      const dumps = [];
      for (const { checked, queue } of upstreams) {
        checked.clear();
        dumps.push(await checkDump(keptIn(checked, this.untilInterrupted(queue)), progress));
      }
      const { changed } = this.newSeries(servers);
      await this.target.clear();
      const deferral = new KeyDeferral();
      load = new DumpLoad(this.options.target, progress, (key) =>
        deferral.defer(changed.withPlaceholder(key)),
      );
      await load.connect();
      for (const dump of dumps) load.expect(dump);
      for (const { checked } of upstreams) await load.addDump(this.untilInterrupted(checked));
      await load.finish();
      const streams = positions.map((position) => ({ ...position, database: 0 }));
      const { refusals } = load;
      const place = { streams, refusals, defersFields: deferral.defersFields, layout: this.layoutOf(layout) };
      await this.target.note(place);
      const applier = this.newApplier(place);
      dumps.forEach(({ rest }, stream) => applier.push(stream, rest));
      progress.say("Following the changes. Ctrl-C ends this when Basalt is up to date.");
      return applier;
    } catch (error) {
      if (!(error instanceof Interrupted)) await this.waitAfter(error, "The copy begins again.");
      return undefined;
    } finally {
      load?.close();
      for (const { checked } of this.group?.upstreams ?? []) checked.clear();
    }
  }

  private checkInterrupted(): void {
    if (this.isInterrupted) throw new Interrupted();
  }

  private untilInterrupted(queue: SpillQueue): Pieces {
    const pieces = piecesOf(queue);
    return async (wantedBytes) => {
      this.checkInterrupted();
      return pieces(wantedBytes);
    };
  }

  /**
   * Applies the changes until the user ends the command, and then until Basalt has what Redis has now. Only Redis can tell what
   * that is: its last commands may still be on their way. Returns a sentence if it is not known whether all have arrived.
   */
  private async applyUntilEnd(group: Upstreams, applier: StreamApplier): Promise<string | undefined> {
    const series = this.series!;
    let goals: readonly number[] | undefined;
    let seriesEndMs: number | undefined;
    for (let endMs: number | undefined; ;) {
      await group.reconnect(applier);
      const hadBytes = group.pushTo(applier);
      await this.target.apply(applier);
      applier.refusals += await series.copyChanges();
      group.noteProgress(applier, series.doubt === undefined);
      if (goals?.every((goal, stream) => applier.applied.streams[stream]!.offset >= goal)) {
        seriesEndMs ??= Date.now() + SERIES_TIMEOUT_MS;
        if (series.doubt === undefined || Date.now() >= seriesEndMs) return series.doubt;
        // A later change may have renamed or deleted a series before it was read.
        goals = undefined;
        await group.wait(RETRY_MS);
      }
      if (this.isInterrupted && (goals === undefined || !group.isConnected)) {
        const newest = group.isConnected ? await group.newestOffsets() : UNREACHABLE;
        if (typeof newest !== "string") {
          [goals, endMs] = [newest, undefined];
          continue;
        }
        endMs ??= Date.now() + END_TIMEOUT_MS;
        if (Date.now() >= endMs && !hadBytes) return newest;
      }
      await group.wait(RETRY_MS);
    }
  }

  /** `place` is undefined if no copy is complete. `doubt` says why it is not known whether all changes have arrived. */
  private async end(place: ImportCheckpoint | undefined, doubt?: string): Promise<boolean> {
    const { progress } = this;
    if (place === undefined) {
      progress.say("The copy is not complete. Start the command again to begin anew.");
      return false;
    }
    const isEqual = await this.target.finish(place);
    if (doubt !== undefined) progress.say(`${doubt} The last changes may be missing in Basalt.`);
    if (doubt !== undefined || !isEqual) return false;
    progress.say(
      "Basalt has everything that Redis had when you ended this command. Later changes are not copied.",
    );
    return true;
  }
}
