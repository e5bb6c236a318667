// One group's data at one moment. Commands over all keys receive a view of each group, and join what they find.
import type { Reader } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";

export interface GroupView {
  readonly reader: Reader;
  /** After a move, the view may still have rows of other keys. */
  readonly owned?: KeySet | undefined;
  /** The term of the leader that has named the moment. */
  readonly term: number;
  /**
   * The operations that this leader's node had written by then. They only grow while the term stays the same. Unknown if the view joins
   * several groups.
   */
  readonly operationsTotal: number | undefined;
}
