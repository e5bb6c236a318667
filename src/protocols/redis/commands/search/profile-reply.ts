// The part that FT.PROFILE adds to the reply of a query. In RESP2, the items of a list follow its name without a list around them.

import { joinedProfile } from "../../../../database/search/index";
import type { ProfileNode } from "../../../../database/search/index";
import { double } from "../nested-replies";
import type { NestedReply } from "../nested-replies";

type Entries = readonly (readonly [name: string, value: NestedReply])[];

export interface ProfileForm {
  readonly protocol: number;
  /** The words of a pattern are only counted. */
  readonly isLimited: boolean;
}

function nodeReply({ type, title, ms, count, children, words }: ProfileNode, form: ProfileForm): NestedReply {
  const entries = (list: Entries): NestedReply =>
    form.protocol === 3 ? Object.fromEntries(list) : list.flat(2);
  const inner =
    words?.map(([word, documents]) =>
      entries([
        ["Type", "TEXT"],
        ["Term", word],
        ["Counter", documents],
      ]),
    ) ?? children.map((child) => nodeReply(child, form));
  const shown =
    words !== undefined && form.isLimited ? `The number of iterators in the union is ${words.length}` : inner;
  return entries([
    ["Type", type],
    ...(title === undefined ? [] : [[words === undefined ? "Term" : "Query type", title] as const]),
    ["Time", double(ms)],
    ["Counter", count],
    ...(shown.length === 0 ? [] : [["Child iterators", shown] as const]),
  ]);
}

/** `totalMs` has passed on the client's node. The other times are sums over the shards. */
export function profileReply(
  shards: readonly ProfileNode[],
  totalMs: number,
  form: ProfileForm,
): NestedReply {
  const root = joinedProfile(shards);
  const entries: Entries = [
    ["Total profile time", double(totalMs)],
    ["Matching time", double(root.ms)],
    ["Shards asked", shards.length],
    ["Warning", "None"],
    ["Iterators profile", [nodeReply(root, form)]],
  ];
  return form.protocol === 3 ? Object.fromEntries(entries) : entries.map((entry) => entry.flat());
}
