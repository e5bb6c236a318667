// The calls with which a node asks the leader of a shard. README.md describes their bytes.

import type { ByteString } from "../../../base/primitives/index";
import { streamService } from "../../dispatch/index";
import type { StreamPart } from "../../dispatch/index";
import type { KeyBorders } from "../../routing/index";
import type { ListedIndex } from "../replicas/index-list";
import type { Hits } from "../results/hits";

export type QuestionKind = "search" | "aggregate" | "explain" | "info" | "tags" | "spellcheck";

/** The name of the index and the other words of the command follow. */
export interface ShardQuestion {
  readonly kind: QuestionKind;
  readonly group: number;
  readonly timeoutMs: number;
  /** The globs of the keys that the user may read. Absent if these are all. */
  readonly readable?: readonly ByteString[] | undefined;
  readonly isProfiled?: boolean | undefined;
  readonly wantsDefinition?: boolean | undefined;
  /** This shard is the only one, so it need not read the documents before the page. */
  readonly isOnly: boolean;
  /** Only for `aggregate`. The node knows ROW_SHOWN (results/pipeline.ts). */
  readonly knowsLists?: boolean | undefined;
  /** Only for `aggregate`: a PageRequest (results/paging.ts), as the text of `encodeJson`. */
  readonly page?: ByteString | undefined;
}

/** For the node that has the cursor. With the count 0, it deletes the cursor. The names of the index and the user follow. */
export interface CursorQuestion {
  readonly kind: "cursor";
  readonly id: number;
  readonly count?: number | undefined;
}

export interface Failure {
  readonly code: string;
  readonly message: string;
}

/** shard-answers.ts says which strings follow. Without `index`, the shard has none of that name. */
export interface ShardAnswer {
  readonly index?: string;
  /** Only for `info`, and if the question wants it. */
  readonly listed?: ListedIndex;
  readonly owned?: KeyBorders | undefined;
  readonly failure?: Failure;
  /** Only for a cursor: its id, or 0 at its end. Its rows follow in one string. */
  readonly cursor?: number;
}

export type Question = StreamPart<ShardQuestion | CursorQuestion>;
/** An answer that stays on its node may have `hits` in place of their string. */
export type Answer = StreamPart<ShardAnswer> & { readonly hits?: Hits | undefined };

export const SEARCH_SERVICE = streamService<ShardQuestion | CursorQuestion, ShardAnswer>("search");
