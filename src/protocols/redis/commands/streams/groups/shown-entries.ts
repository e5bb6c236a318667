// The entries that XREADGROUP, XCLAIM or XAUTOCLAIM will reply with. The reply begins with their number, so they are gathered first.
// They may have gigabytes. Beyond a few megabytes, only their ids are kept, and they are read again for the reply.
import { byteString, bytesOf } from "../../../../../base/primitives/index";
import type { ByteString } from "../../../../../base/primitives/index";
import { loaded } from "../../../../../database/kv/index";
import type { Steps } from "../../../../../database/kv/index";
import { shownDeliveries } from "../../../../../formats/rdb/index";
import type { DataContext } from "../../../table/data-context";
import { LookupPace } from "../../pace";
import { ID_BYTES, idText } from "../stream-ids";
import { entryOf, idOfEntry, replyEntry } from "../stream-view";
import type { StreamView } from "../stream-view";
import { deliveredMs } from "./pending-entries";
import type { Delivery } from "./pending-entries";

const KEPT_BYTES = 16 * 1024 * 1024;
/** A kept entry also keeps the row that it was cut from. */
const ROW_BYTES = 1024;

/** An entry, or only the id of one that is read again or was deleted. */
export type ShownEntry = ByteString;

export class ShownEntries {
  private keptBytes = 0;
  private replyBytes = 0;
  private readonly pace: LookupPace;

  constructor(
    private readonly context: DataContext,
    private readonly isIdOnly = false,
  ) {
    this.pace = new LookupPace(context.reader);
  }

  /** The form in which to keep an entry. The command is taken back at its next pause if the reply cannot fit. */
  keep(entry: ByteString): ShownEntry {
    const { connection, server } = this.context;
    if (!this.isIdOnly) this.replyBytes += entry.length;
    if (this.replyBytes > server.settings.maxHeldReplyBytes) connection.outgrowsReply = true;
    this.keptBytes += entry.length + ROW_BYTES;
    // A part of a string would keep all of it in memory, so the id is copied.
    return this.keptBytes <= KEPT_BYTES ? entry : byteString(bytesOf(idOfEntry(entry)), 0, ID_BYTES);
  }

  /** `claimed` has the earlier deliveries of the first entries. With it, each entry also shows its idle time and their number. */
  *reply(stream: StreamView, entries: readonly ShownEntry[], claimed?: readonly Delivery[]): Steps {
    const { reply, reader } = this.context;
    let at = 0;
    reply.array(entries.length);
    for (const kept of entries) {
      const entry =
        this.isIdOnly || kept.length > ID_BYTES ? kept : yield* loaded(() => entryOf(stream, kept));
      if (this.isIdOnly) reply.bulk(idText(kept));
      else if (entry !== undefined) replyEntry(reply, entry, claimed === undefined ? 2 : 4);
      else {
        reply.array(2);
        reply.bulk(idText(kept));
        reply.nullArray();
      }
      if (claimed !== undefined) {
        const earlier = claimed[at++];
        reply.integer(earlier === undefined ? 0 : Math.max(0, reader.nowMs - deliveredMs(earlier)));
        reply.integer(shownDeliveries(earlier?.count ?? 0));
      }
      if (this.pace.isSpent(kept.length)) yield "pause";
    }
  }
}
