// For commands with `preparesWrite` (connection/prepared-writes.ts).

import type { Steps } from "../../../kv/index";
import { BEFORE_WRITING } from "../table/command";
import type { DataContext } from "../table/data-context";

/** After this, `context.session` may be used, and it is also the reader. */
export function* beforeWriting(context: DataContext): Steps {
  if (context.reader !== context.session) yield BEFORE_WRITING;
}
