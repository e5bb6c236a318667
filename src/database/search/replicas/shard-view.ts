// A pinned view of a group, which the index and its queries share. It is released with its last user.

import { OwnedView, PinnedReader, hiddenKeysOf } from "../../kv/index";
import type { PinnedView } from "../../kv/index";
import type { KeySet } from "../../routing/index";
import type { SlotRange } from "../store/index-reader";

export class ShardView {
  /** undefined if the group has never taken part in a move. */
  readonly owned: KeySet | undefined;
  readonly hiddenSlots: readonly SlotRange[];
  private users = 1;

  constructor(readonly pinned: PinnedView) {
    const row = pinned.readOwnership();
    this.owned = row?.owned;
    this.hiddenSlots = hiddenKeysOf(row).slotRanges;
  }

  /** It finds hidden keys by their names. Its time is logged already. */
  newReader(): PinnedReader {
    return new PinnedReader(new OwnedView(this.pinned), () => undefined);
  }

  retain(): this {
    this.users++;
    return this;
  }

  release(): void {
    if (--this.users === 0) this.pinned.release();
  }
}
