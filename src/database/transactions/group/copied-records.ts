// The records of transactions on a standby, which has copies of all groups at one timestamp, and may write none of its own.
//
// A transaction that all its groups have prepared has happened, although their ends may come with a later step. The standby applies its
// effects at once, and keeps the records. That is safe: the keys are locked on the primary until the end, which writes the same rows again.
import type { ByteString } from "../../../base/primitives/index";
import { FIRST_TIME, laterIfAny } from "../../kv/index";
import type { GroupSession, HlcTime } from "../../kv/index";
import type { Storage } from "../../../storage/engine/index";
import { decodeEffects } from "../effects";
import { applyEffects, changesOf } from "./physical-rows";
import { decodeRecords, nameOf, recordRows } from "./records";
import type { OutcomeRecord, StoredRecords } from "./records";

type Prepared = StoredRecords["prepared"][number];

/** A transaction that has happened, and has not ended in this group. */
export interface UnendedTransaction {
  readonly group: number;
  readonly name: ByteString;
  /** It empties or swaps databases. Only such effects do harm if they are applied twice. */
  readonly changesDatabases: boolean;
  readonly write: (session: GroupSession) => void;
}

export class CopiedRecords {
  /** Kept in memory, because a scan would have to pass the deletions of all recent records. */
  private readonly rows = new Map<number, Map<ByteString, ByteString>>();

  load(storage: Pick<Storage, "scan">, group: number): void {
    this.rows.set(group, new Map(recordRows(storage, group)));
  }

  drop(group: number): void {
    this.rows.delete(group);
  }

  /** undefined deletes the row. */
  change(group: number, key: ByteString, value: ByteString | undefined): void {
    if (value === undefined) this.rows.get(group)!.delete(key);
    else this.rows.get(group)!.set(key, value);
  }

  /** `open` has one element for each other prepared transaction: the least commit time that it can get, if a group has named one. */
  unended(): {
    readonly happened: readonly UnendedTransaction[];
    readonly open: readonly (HlcTime | undefined)[];
  } {
    const prepared = new Map<ByteString, Map<number, Prepared>>();
    const outcomes = new Map<ByteString, OutcomeRecord>();
    for (const [group, rows] of this.rows) {
      const records = decodeRecords([...rows].sort(([one], [other]) => (one < other ? -1 : 1)));
      for (const outcome of records.outcomes) outcomes.set(nameOf(outcome.attempt), outcome);
      for (const record of records.prepared) {
        const name = nameOf(record.attempt);
        prepared.set(name, (prepared.get(name) ?? new Map<number, Prepared>()).set(group, record));
      }
    }
    const ends = [...prepared].map(([name, records]) => this.endsOf(name, records, outcomes.get(name)));
    const open = [...prepared.values()].filter((_, at) => ends[at]!.length === 0);
    return { happened: ends.flat(), open: open.map((records) => latestTimeOf([...records.values()])) };
  }

  private endsOf(
    name: ByteString,
    records: ReadonlyMap<number, Prepared>,
    outcome: OutcomeRecord | undefined,
  ): readonly UnendedTransaction[] {
    const all = [...records.values()];
    if (outcome === undefined && !all[0]!.participants.every((group) => records.has(group))) return [];
    const parts = [...records].map(([group, record]) => ({
      group,
      record,
      ...changesOf(decodeEffects(record.effects)),
    }));
    // Nothing else happens while all keys are locked. So such a transaction may stay hidden until its first end.
    if (outcome === undefined && parts.some(({ locksAll }) => locksAll)) return [];
    const time = outcome?.time ?? latestTimeOf(all);
    return parts.map(({ group, record, effects, changesDatabases }) => ({
      group,
      name,
      changesDatabases,
      write: (session) => applyEffects(session, effects, record, time ?? FIRST_TIME),
    }));
  }
}

function latestTimeOf(records: readonly Prepared[]): HlcTime | undefined {
  return records.reduce<HlcTime | undefined>((last, each) => laterIfAny(last, each.time), undefined);
}
