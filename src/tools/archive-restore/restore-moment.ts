// `basalt restore FROM --at TIME`: builds a data directory with one moment of an archive. With --into, that directory is only temporary.
import { rmSync } from "node:fs";
import { mkdtemp, readdir, rename, rm, rmdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ArchiveFiles, ArchivePlace } from "../../storage/archive-files/index";
import { timeInEra } from "../../base/primitives/index";
import { restoreDirectory } from "../../cluster/control/index";
import { LOST_AND_FOUND, badOption, makeFolder, syncFolder } from "../../base/config/index";
import { openNativeStorage } from "../../storage/engine/index";
import { duration, size } from "../terminal/index";
import type { ProgressLine } from "../terminal/index";
import { findEntry, findTime, withArchive } from "./moments";
import type { FoundMoment } from "./moments";
import type { Part } from "./undo/parts";

export interface MomentRequest {
  readonly place: ArchivePlace;
  /** As the user wrote it. An entry means the moment before it. */
  readonly moment: { readonly time: string } | { readonly entry: string };
  /** When the command began. */
  readonly nowMs: number;
  /** For everything, the new data directory. */
  readonly into: string | Part;
}

interface Source extends FoundMoment {
  readonly files: ArchiveFiles;
}

/** The directory is built in this subfolder, so no node can start on half of it. */
const INCOMPLETE = "incomplete";
const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Returns whether everything is back. */
export function restoreMoment(
  { place, moment, nowMs, into }: MomentRequest,
  progress: ProgressLine,
): Promise<boolean> {
  const part = typeof into === "string" ? undefined : into;
  return withArchive(place, async (files) => {
    const live = await part?.check();
    const search = {
      files,
      nowMs: live?.nowMs ?? nowMs,
      isLive: part?.isLive === true,
      isClustered: live?.isClustered === true,
      say: (sentence: string) => progress.say(sentence),
    };
    const found =
      "time" in moment
        ? await findTime(moment.time, search)
        : await findEntry(moment.entry, search, part?.subject ?? { kind: "all" });
    const source = { ...found, files };
    if (typeof into === "string") return restoreWhole(source, into, progress);
    const directory = await mkdtemp(join(tmpdir(), "basalt-restore-"));
    // It has all data, and unencrypted.
    const removeAndEnd = (signal: NodeJS.Signals): void => {
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      process.kill(process.pid, signal);
    };
    for (const signal of ENDING_SIGNALS) process.once(signal, removeAndEnd);
    try {
      await build(source, directory, true, progress);
      return await into.copy(
        { directory, momentMs: timeInEra(found.moment.ms), databases: found.databases },
        progress,
      );
    } finally {
      await rm(directory, { recursive: true, force: true });
      for (const signal of ENDING_SIGNALS) process.off(signal, removeAndEnd);
    }
  });
}

async function restoreWhole(source: Source, directory: string, progress: ProgressLine): Promise<true> {
  const isNew = makeFolder(directory);
  if ((await readdir(directory)).some((name) => name !== LOST_AND_FOUND && name !== INCOMPLETE))
    throw badOption(`${directory} is not empty. Choose a new folder with --dir.`);
  const incomplete = join(directory, INCOMPLETE);
  await rm(incomplete, { recursive: true, force: true });
  const shards = await build(source, incomplete, false, progress).catch(async (error: unknown) => {
    await rm(isNew ? directory : incomplete, { recursive: true, force: true });
    throw error;
  });
  // A node refuses data without a log. So the log comes last.
  const names = (await readdir(incomplete)).sort(
    (one, other) => Number(one === "log") - Number(other === "log"),
  );
  for (const name of names) await rename(join(incomplete, name), join(directory, name));
  await rmdir(incomplete);
  for (const folder of [directory, join(directory, "..")]) syncFolder(folder);
  const what = shards === 1 ? "1 shard" : `${shards} shards`;
  progress.say(
    `Restored ${what} in ${duration(progress.seconds)}. Start a node with: basalt serve --data-dir ${directory}`,
  );
  return true;
}

/** Returns the number of shards. */
async function build(
  source: Source,
  directory: string,
  isScratch: boolean,
  progress: ProgressLine,
): Promise<number> {
  progress.say(`Restoring the moment ${source.text}.`);
  progress.postpone();
  let total = 0;
  const read = (bytes: number): void => {
    total += bytes;
    progress.show(undefined, () => `${size(total)} read`);
  };
  const storage = openNativeStorage({ directory, nodeId: 1 });
  try {
    return await restoreDirectory({ ...source, storage, isScratch, read });
  } finally {
    await storage.close();
  }
}
