// The rows that the groups of a standby have besides those of the primary. README.md has their formats.
import { Layout } from "../base/index";
import type { LaidOut } from "../base/index";
import { GroupRow } from "../cluster/index";
import { MetaField, metaKey } from "../storage/index";

const POSITION_LAYOUT = Layout.of({
  history: Layout.u48,
  /** The last entry of the primary's log that the group has, and its time. */
  index: Layout.u64,
  ms: Layout.u48,
  /** The moment of the step that wrote this row. The standby's moment is the latest of all groups. */
  momentMs: Layout.u48,
});
export type Position = LaidOut<typeof POSITION_LAYOUT>;
export const POSITION = new GroupRow(
  metaKey(MetaField.standby),
  POSITION_LAYOUT.format(1),
  "The position of a standby",
);

/** The last transaction that has changed the map of databases ahead of its end, and the row of that map before. Empty if there was none. */
export const EARLIER_DATABASES = new GroupRow(
  `${POSITION.key}\x01`,
  Layout.of({ transaction: Layout.text(Layout.u8), row: Layout.text(Layout.u16) }).format(1),
  "The earlier databases of a standby",
);
