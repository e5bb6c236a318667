// `basalt import FILE`: stores a backup of Redis while the server runs. The keys of a dump are added to those of Basalt. Commands
// build on what is there, and may delete everything, so a backup with commands needs a Basalt of its own.
import { KeyDeferral } from "../changes/deferred-expiry";
import { ImportTarget } from "../changes/import-target";
import type { ReplacingOptions } from "../changes/import-target";
import { StreamApplier } from "../changes/stream-applier";
import { DumpLoad } from "../dump-reading";
import { count, duration } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { withBackupFiles } from "./backup-files";
import type { BackupFile } from "./backup-files";
import { checkBackup, readBackup } from "./backup-reading";
import type { CheckedBackup } from "./backup-reading";

/** Stands for the history and the layout in the marker. No server has these, so an import never goes on from there. */
const OF_A_FILE = "file";

/** Returns whether Basalt has everything that the backup holds. */
export function importFile(
  path: string,
  options: ReplacingOptions,
  progress: ProgressLine,
): Promise<boolean> {
  return withBackupFiles(path, async (files) => {
    const deferral = new KeyDeferral();
    let hasCommands = false;
    const load = new DumpLoad(options, progress, (key) => (hasCommands ? deferral.defer(key) : key));
    try {
      // This comes first, so that a wrong address shows at once.
      await load.connect();
      const backup = await checkBackup(files, progress);
      load.expect(backup);
      hasCommands = backup.commands > 0;
      if (hasCommands) return await replay(files, backup, { options, progress, load, deferral });
      await readBackup(files, { dump: (pieces) => load.addDump(pieces) });
      return await load.finish();
    } catch (error) {
      if (load.stored > 0) progress.say(`${load.storedText}. The import can be repeated.`);
      throw error;
    } finally {
      load.close();
    }
  });
}

interface Replay {
  readonly options: ReplacingOptions;
  readonly progress: ProgressLine;
  readonly load: DumpLoad;
  readonly deferral: KeyDeferral;
}

async function replay(
  files: readonly BackupFile[],
  { keys, commands }: CheckedBackup,
  { options, progress, load, deferral }: Replay,
): Promise<boolean> {
  const target = new ImportTarget(options, progress);
  let started: Promise<StreamApplier> | undefined;
  const afterDumps = async (): Promise<StreamApplier> => {
    if (keys > 0) await load.finish();
    const streams = [{ history: OF_A_FILE, offset: 0, database: 0 }];
    const place = {
      streams,
      refusals: load.refusals,
      defersFields: deferral.defersFields,
      layout: OF_A_FILE,
    };
    await target.note(place);
    return new StreamApplier(place, {
      databases: options.databases,
      warn: (sentence) => progress.say(sentence),
    });
  };
  try {
    await target.clear();
    await readBackup(files, {
      dump: (pieces) => load.addDump(pieces),
      async commands(pieces) {
        started ??= afterDumps();
        const applier = await started;
        for (let piece = await pieces(0); piece !== undefined; piece = await pieces(0)) {
          applier.push(0, piece);
          await target.apply(applier);
          progress.show(
            applier.commandsApplied / commands,
            () => `${count(applier.commandsApplied)} commands`,
          );
        }
      },
    });
    started ??= afterDumps();
    const { outcome, commandsApplied } = await started;
    const isEqual = await target.finish(outcome);
    const what = commandsApplied === 1 ? "1 command is" : `${count(commandsApplied)} commands are`;
    progress.say(`${what} applied, after ${duration(progress.seconds)}.`);
    return isEqual;
  } finally {
    target.close();
  }
}
