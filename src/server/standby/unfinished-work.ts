// A step can end in the middle of a round, a transaction or a move. This finds those that have happened although some groups do not show it
// yet, and the rows that make them show it. It decides nothing: all others stay as they are, until the primary's log or a promotion ends them.
import {
  OWNERSHIP_ROW,
  decodeOwnership,
  encodeOwnership,
  endWithoutEffects,
  PART_NAME,
  lastLogged,
  readPendingOperations,
  readPendingPart,
} from "../../database/kv/index";
import type { GroupSession, OwnershipRow, PartName } from "../../database/kv/index";
import { MetaField, metaKey } from "../../storage/engine/index";
import type { Storage } from "../../storage/engine/index";
import { CopiedRecords } from "../../database/transactions/index";
import type { UnendedTransaction } from "../../database/transactions/index";
import { CopiedRows } from "./copied-rows";
import { EARLIER_DATABASES } from "./standby-rows";

const DATABASES_ROW = metaKey(MetaField.databases);

/** By group. */
export type Writes = Map<number, ((session: GroupSession) => void)[]>;

export function addWrite(writes: Writes, group: number, write: (session: GroupSession) => void): void {
  writes.set(group, [...(writes.get(group) ?? []), write]);
}

export class UnfinishedWork {
  /** The groups that may have the part of a round. */
  readonly inRounds = new Set<number>();
  private readonly records = new CopiedRecords();
  /** By group, the rounds and transactions that it shows ahead of their ends. */
  private readonly shown = new Map<number, Set<string>>();
  private haveOwnersChanged = false;

  constructor(private readonly storage: Storage) {}

  /** No transaction that is prepared, but not shown yet, can get an earlier commit time. */
  get firstOpenMs(): number {
    return Math.min(...this.records.unended().open.map((time) => time?.ms ?? Infinity));
  }

  follow(groups: readonly number[]): void {
    for (const group of [...this.shown.keys()].filter((each) => !groups.includes(each))) {
      this.shown.delete(group);
      this.inRounds.delete(group);
      this.records.drop(group);
    }
    for (const group of groups.filter((each) => !this.shown.has(each))) {
      this.shown.set(group, new Set());
      this.inRounds.add(group);
      this.records.load(this.storage, group);
      this.haveOwnersChanged = true;
    }
  }

  /** The group is about to apply these rows. They may overwrite effects that it shows ahead, so those are written again. */
  note(group: number, rows: CopiedRows): void {
    for (const [key, value] of rows.records) this.records.change(group, key, value);
    if (rows.changesRound) this.inRounds.add(group);
    this.haveOwnersChanged ||= rows.changesOwners;
    this.shown.get(group)!.clear();
  }

  /** Apply these first, because the part of a round may hold the records of transactions and moves. */
  ofRounds(): Writes {
    const { storage } = this;
    const writes: Writes = new Map();
    // Every part names all others, so each leader epoch is read only once.
    const lastParts = new Map<string, number>();
    const hasLogged = (part: PartName): boolean => {
      const leaderEpoch = `${part.group} ${part.leaderEpoch.term} ${part.leaderEpoch.sinceMs}`;
      if (!lastParts.has(leaderEpoch)) lastParts.set(leaderEpoch, lastLogged(storage, part));
      return lastParts.get(leaderEpoch)! >= part.sequence;
    };
    for (const group of [...this.inRounds]) {
      const part = readPendingPart(storage, group);
      if (part === undefined) {
        this.inRounds.delete(group);
        continue;
      }
      const name = PART_NAME.encode({ ...part, group });
      const hasHappened = part.partners.every(hasLogged);
      if (!hasHappened || this.shown.get(group)!.has(name)) continue;
      const rows = new CopiedRows();
      rows.add(readPendingOperations(storage, group, part), part.operationCount);
      this.note(group, rows);
      this.shown.get(group)!.add(name);
      if (rows.bytes > 0) addWrite(writes, group, (session) => rows.writeTo(session));
    }
    return writes;
  }

  ofTransactionsAndMoves(): Writes {
    const writes: Writes = new Map();
    for (const transaction of this.records.unended().happened) this.addEffects(writes, transaction);
    if (this.haveOwnersChanged) this.addNewOwners(writes);
    this.haveOwnersChanged = false;
    return writes;
  }

  /**
   * Before a promotion: takes back what the recovery of transactions and moves cannot do a second time. It also ends the rounds, whose effects
   * are shown if they have happened. Their recovery would write the rows that name the primary's nodes, too.
   */
  undoneForRecovery(): Writes {
    const writes: Writes = new Map();
    const { happened } = this.records.unended();
    for (const group of this.shown.keys()) {
      const earlier = EARLIER_DATABASES.read(this.storage, group);
      const isUnended = happened.some((each) => each.group === group && each.name === earlier?.transaction);
      const owners = this.ownershipOf(group);
      const part = readPendingPart(this.storage, group);
      addWrite(writes, group, (session) => {
        if (part !== undefined) {
          const { operations, count } = endWithoutEffects(part);
          session.bulk.append(operations, count);
        }
        if (isUnended && earlier!.row === "") session.delete(DATABASES_ROW);
        else if (isUnended) session.put(DATABASES_ROW, earlier!.row);
        session.delete(EARLIER_DATABASES.key);
        if (owners?.move?.phase === "receiving")
          session.put(
            OWNERSHIP_ROW,
            encodeOwnership({ ...owners, owned: owners.owned.without(owners.move.keys) }),
          );
      });
    }
    return writes;
  }

  private addEffects(writes: Writes, { group, name, changesDatabases, write }: UnendedTransaction): void {
    const shown = this.shown.get(group)!;
    if (shown.has(name)) return;
    shown.add(name);
    if (changesDatabases) {
      if (EARLIER_DATABASES.read(this.storage, group)?.transaction === name) return;
      const row = this.storage.get(group, DATABASES_ROW, "anywhere");
      const earlier = EARLIER_DATABASES.encode({
        transaction: name,
        row: typeof row === "string" ? row : "",
      });
      addWrite(writes, group, (session) => session.put(EARLIER_DATABASES.key, earlier));
    }
    addWrite(writes, group, write);
  }

  /** Keys have moved when their source has released them. The target has all their rows by then. */
  private addNewOwners(writes: Writes): void {
    for (const group of this.shown.keys()) {
      const { move, lastMove } = this.ownershipOf(group) ?? {};
      if (move?.phase !== "released") continue;
      const target = this.ownershipOf(move.target);
      if (target?.move?.phase !== "receiving" || target.lastMove !== lastMove) continue;
      const row = encodeOwnership({ ...target, owned: target.owned.union(move.keys) });
      addWrite(writes, move.target, (session) => session.put(OWNERSHIP_ROW, row));
    }
  }

  private ownershipOf(group: number): OwnershipRow | undefined {
    const row = this.storage.get(group, OWNERSHIP_ROW, "anywhere");
    return decodeOwnership(typeof row === "string" ? row : null);
  }
}
