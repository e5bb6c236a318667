// The changes that a repair makes to a data directory, around RocksDB. Each is durable when it returns.
import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decodeMemberRecord, encodeMemberRecord } from "../../../cluster/control/index";
import type { MemberRecord } from "../../../cluster/control/index";
import { publishFile, syncFile } from "../../../base/config/index";
import { SEGMENT_FILE } from "../../../storage/engine/index";

/** Older segments hold little else than values of the data. */
const KEPT_SEGMENTS = 32;
const RECORD = "member";
const KEPT_LOG = "damaged";
/** `log/` and `data/` may be file systems of their own. */
const FOREIGN = "lost+found";

export class MemberDirectory {
  constructor(private readonly path: string) {}

  get keptLogPath(): string {
    return join(this.path, "log", KEPT_LOG);
  }

  read(): MemberRecord | undefined {
    const file = join(this.path, RECORD);
    return existsSync(file) ? decodeMemberRecord(readFileSync(file, "utf8")) : undefined;
  }

  write(record: MemberRecord): void {
    const unfinished = join(this.path, `${RECORD}.unfinished`);
    writeFileSync(unfinished, encodeMemberRecord(record));
    publishFile(unfinished, join(this.path, RECORD));
  }

  /** Deletes the log that an earlier repair has kept. */
  dropKeptLog(): void {
    rmSync(this.keptLogPath, { recursive: true, force: true });
  }

  /** Deletes the data, whose space the new copy needs, and moves the log aside. It can be repeated after a crash. */
  empty(): void {
    const [log, data] = [join(this.path, "log"), join(this.path, "data")];
    for (const name of readdirSync(data)) if (name !== FOREIGN) rmSync(join(data, name), { recursive: true });
    rmSync(join(this.path, "snapshots"), { recursive: true, force: true });
    const segments = readdirSync(log).filter((name) => SEGMENT_FILE.test(name));
    for (const name of segments.sort().slice(0, -KEPT_SEGMENTS)) rmSync(join(log, name));
    mkdirSync(this.keptLogPath, { recursive: true });
    for (const name of readdirSync(log)) {
      if (name !== KEPT_LOG && name !== FOREIGN) renameSync(join(log, name), join(this.keptLogPath, name));
    }
    for (const folder of [this.keptLogPath, log, data, this.path]) syncFile(folder);
  }
}
