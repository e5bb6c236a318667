// One group's data at one moment. Commands over all keys receive a view of each group, and join what they find.
import type { Reader } from "../../../kv/index";

export interface GroupView {
  readonly reader: Reader;
  /** The term of the leader that has named the moment. */
  readonly term: number;
  /**
   * The operations that this leader's node had written by then. They only grow while the term stays the same. Unknown if the view joins
   * several groups.
   */
  readonly operationsTotal: number | undefined;
}
