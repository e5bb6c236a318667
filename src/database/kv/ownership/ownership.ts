// The ownership row of a group on its leader, as last evaluated. Keys stop and start being served at the evaluation of a change, before its
// commit. Otherwise a source that applies slowly could answer a read after the target has acknowledged a write.
import { reached, slotOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { KeySet } from "../../routing/index";
import { Space } from "../../../storage/engine/index";
import { PLAIN_DATABASE } from "../databases";
import type { KeyWaits } from "../key-events/key-waits";
import type { RecentChanges } from "../key-events/recent-changes";
import type { Watches } from "../key-events/watches";
import type { ScanResult } from "../rows/scan";
import { OWNERSHIP_ROW, decodeOwnership, encodeOwnership } from "./ownership-row";
import type { OwnershipRow } from "./ownership-row";

/** Those who must hear when keys leave or arrive. */
interface KeyUsers {
  readonly watches: Watches;
  readonly keyWaits: KeyWaits;
  readonly recentChanges: RecentChanges;
}

export class Ownership {
  /** undefined while this node does not lead, and if the group has never taken part in a move. */
  row: OwnershipRow | undefined;
  /** Called when `row.owned` has changed, within a call of the evaluator. */
  onChange: (() => void) | undefined;

  constructor(private readonly users: KeyUsers) {}

  /** This node begins to lead, with this stored row. With null, it may also have stopped leading. */
  load(stored: ByteString | null): void {
    const before = this.row;
    this.row = decodeOwnership(stored);
    if (before !== this.row) this.onChange?.();
  }

  /** Changes the row in the present evaluation, which must not be taken back. */
  write(session: { put(key: ByteString, value: ByteString): void }, row: OwnershipRow): void {
    const before = this.row?.owned;
    session.put(OWNERSHIP_ROW, encodeOwnership(row));
    this.row = row;
    if (before === row.owned) return;
    reached("a group gains or releases keys");
    this.users.recentChanges.touchAll();
    if (before !== undefined) this.sendAway(before.without(row.owned));
    this.onChange?.();
  }

  /** Whether the row belongs to a key of another group. */
  hides(row: ByteString): boolean {
    return this.row?.owned.hasRow(row) === false;
  }

  /** Whether the row belongs to a key that is on its way to this group. */
  receives(row: ByteString): boolean {
    const move = this.row?.move;
    return move?.phase === "receiving" && move.keys.hasRow(row) === true;
  }

  /** Leaves out the rows of keys that have not arrived yet, or have left. Elements are found through a header, so they need no check. */
  visible(page: ScanResult): ScanResult {
    const { keys, values } = page;
    if (keys[0]?.charCodeAt(0) === Space.element || !keys.some((key) => this.hides(key))) return page;
    const isShown = keys.map((key) => !this.hides(key));
    return {
      ...page,
      keys: keys.filter((_, at) => isShown[at]),
      values: values.filter((_, at) => isShown[at]),
    };
  }

  /** This group will not hear of changes to these keys any more. So watchers fail, and clients that wait for data ask the new owner. */
  private sendAway(gone: KeySet): void {
    if (gone.isEmpty) return;
    const isGone = (userKey: ByteString): boolean => gone.hasSlot(slotOfString(userKey));
    this.users.watches.touchWhere(({ logical, userKey }) =>
      logical === PLAIN_DATABASE ? gone.hasRow(userKey) === true : isGone(userKey),
    );
    this.users.keyWaits.sendAway(isGone);
  }
}
