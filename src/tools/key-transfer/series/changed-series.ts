// `--follow` does not replay the commands of time series. Their effect may depend on the source's clock and configuration, and a series is
// read later than the dump, so it may have them already. Instead, the work is divided:
//
// - The replayed changes decide which keys are series. A new one is an empty *placeholder*, which DEL, RENAME and EXPIRE treat as usual.
// - This class notes which series have changed, and from which timestamp on. `SeriesFollower` then reads them from the source.
import { DEFAULT_SETTINGS, SeriesWriter } from "../../../protocols/redis/index";
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { PAYLOAD_END_BYTES, payloadType } from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import type { SourceCommand } from "../changes/change-reader";
import { wordAt } from "../changes/command-options";
import type { Command } from "../changes/command-options";
import { formOfSeries } from "./series-type";

const PLACEHOLDER = new SeriesWriter(true).finish(DEFAULT_SETTINGS, []);
const PLACEHOLDER_TEXT = PLACEHOLDER.payload.toString("latin1");
/** The type and the id of a module, with room to spare. */
const PAYLOAD_HEAD_BYTES = 32;

/** As `fromMs`: the series must be copied as a whole. */
export const WHOLE = -1;
/** As `fromMs`: nothing before the newest sample has changed. */
const NEWEST = Infinity;

export interface SeriesChange {
  /** Of the source. */
  readonly database: number;
  readonly name: ByteString;
  readonly fromMs: number;
  /** A rule names it. So Basalt must get it, even if no command has created it yet. */
  readonly isDestination?: boolean;
}

export class ChangedSeries {
  /** By database and name. Each batch of changes is followed by a copy, which bounds their number. */
  private readonly changes = new Map<string, SeriesChange>();
  /** False while Basalt certainly has no series. */
  hasSeries = false;
  /** Any series of Basalt may be out of date. */
  areAllChanged = false;

  get isEmpty(): boolean {
    return this.changes.size === 0 && !this.areAllChanged;
  }

  addAll(): void {
    this.hasSeries = true;
    this.areAllChanged = true;
  }

  add(change: SeriesChange): void {
    const id = `${change.database} ${change.name}`;
    const known = this.changes.get(id);
    this.changes.set(id, { ...known, ...change, fromMs: Math.min(change.fromMs, known?.fromMs ?? NEWEST) });
    this.hasSeries = true;
  }

  take(): SeriesChange[] {
    const changes = [...this.changes.values()];
    this.changes.clear();
    return changes;
  }

  /** For the keys of the dump. */
  withPlaceholder(key: KeyRecord): KeyRecord {
    if (formOfSeries(key) !== "redis") return key;
    this.addAll();
    return { ...key, ...PLACEHOLDER };
  }

  /** Returns the RESTORE commands that take the place of this one, or undefined if it stays as it is. */
  note({ name: command, words, database }: SourceCommand): readonly Command[] | undefined {
    const add = (at: number, fromMs = WHOLE, target = database): void =>
      this.add({ database: target, name: words[at] ?? "", fromMs });
    // Old versions pass `*` on.
    const timeAt = (at: number): number => (/^\d{1,15}$/.test(words[at] ?? "") ? Number(words[at]) : WHOLE);
    const creation = [["RESTORE", words[1] ?? "", "0", PLACEHOLDER_TEXT]];
    switch (command) {
      case "TS.CREATE":
      case "TS.ADD":
      case "TS.INCRBY":
      case "TS.DECRBY":
        add(1, command === "TS.CREATE" ? WHOLE : command === "TS.ADD" ? timeAt(2) : NEWEST);
        return creation;
      case "TS.MADD":
        for (let at = 1; at < words.length; at += 3) add(at, timeAt(at + 1));
        return [];
      case "TS.CREATERULE":
      case "TS.DELETERULE":
        for (const at of [1, 2]) add(at);
        return [];
      case "TS.ALTER":
      case "TS.DEL":
        add(1);
        return [];
      case "RESTORE":
      case "RESTORE-ASKING":
        if (!isSeriesOfRedis(words[3] ?? "")) return undefined;
        add(1);
        return [["RESTORE", ...words.slice(1).with(2, PLACEHOLDER_TEXT)]];
    }
    if (!this.hasSeries) return undefined;
    // The source may have moved a series before it was read under its old name.
    if (command === "SWAPDB") this.addAll();
    else if (command === "RENAME" || command === "RENAMENX") add(2);
    else if (command === "MOVE") add(1, WHOLE, Number(words[2]));
    else if (command === "COPY") {
      const at = words.findIndex((_, place) => place > 2 && wordAt(words, place) === "DB");
      add(2, WHOLE, at < 0 ? database : Number(words[at + 1]));
    }
    return undefined;
  }
}

function isSeriesOfRedis(text: ByteString): boolean {
  const payload = bytesOf(text.slice(0, PAYLOAD_HEAD_BYTES) + text.slice(-PAYLOAD_END_BYTES));
  return formOfSeries({ type: payloadType(payload, 0, payload.length), payload }) === "redis";
}
