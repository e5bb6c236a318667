// `basalt import FILE --check`: compares the keys of a dump with those in Basalt. The import of a dump keeps all other keys, so
// these are no differences.
import { badOption } from "../../../base/config/index";
import { RdbFileReader } from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { eachRecord } from "../dump-reading";
import { withBackupFiles } from "../files/backup-files";
import { checkBackup, readBackup } from "../files/backup-reading";
import type { TargetOptions } from "../key-loader";
import type { ProgressLine } from "../../terminal/index";
import { IMPORTING } from "./direction";
import { differenceOf } from "./key-difference";
import { TargetSide } from "./target-side";

const PAGE_KEYS = 1000;
const PAGE_BYTES = 8 * 1024 * 1024;
const NO_FINAL_VALUES =
  "An append-only file holds commands, and not the values that result. Start Redis on it, and give --check the address of that server.";

/** Returns whether there is no difference. */
export function checkFile(path: string, target: TargetOptions, progress: ProgressLine): Promise<boolean> {
  return withBackupFiles(path, async (files) => {
    const basalt = await TargetSide.open(target, IMPORTING, progress);
    const page: KeyRecord[] = [];
    let bytes = 0;
    const flush = (): Promise<void> => {
      bytes = 0;
      return compare(page.splice(0), basalt);
    };
    try {
      if ((await checkBackup(files, progress)).commands > 0) throw badOption(NO_FINAL_VALUES);
      await readBackup(files, {
        dump: (pieces) =>
          eachRecord(pieces, new RdbFileReader("load"), async (record) => {
            if (record.kind === "function") await basalt.compareLibraries([record.code]);
            if (record.kind !== "key") return;
            const { key } = record;
            if (page.length >= PAGE_KEYS || bytes >= PAGE_BYTES || key.database !== page[0]?.database)
              await flush();
            page.push(key);
            bytes += key.payload.length;
          }),
      });
      await flush();
      return basalt.finish();
    } finally {
      basalt.close();
    }
  });
}

/** The keys belong to one database. */
async function compare(keys: readonly KeyRecord[], basalt: TargetSide): Promise<void> {
  const database = keys[0]?.database ?? 0;
  let at = 0;
  for await (const found of basalt.fetch(
    database,
    keys.map(({ name }) => name),
  )) {
    const key = keys[at++]!;
    const difference = differenceOf(key, found, { direction: IMPORTING, nowMs: Date.now(), toleranceMs: 0 });
    if (difference !== undefined) basalt.list(database, key.name, difference);
  }
  basalt.counted(keys.length);
}
