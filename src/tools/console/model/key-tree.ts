// Groups keys into folders by the parts of their names, and lists the rows of that tree which are visible.
//
//   user:1:cart  user:1:name  user:2  motd    →    user: (3)  ▸ 1: (2) ▸ user:1:cart, user:1:name
//                                                             ▸ user:2
//                                                  motd
import type { Binary } from "../../../client/index";

type Key = string | Binary;

export type TreeRow = { readonly depth: number } & (
  | { readonly kind: "key"; readonly key: Key }
  | {
      readonly kind: "folder";
      readonly prefix: string;
      readonly name: string;
      readonly count: number;
      readonly isOpen: boolean;
    }
  /** Stands for the rows of a folder that are not listed yet. */
  | { readonly kind: "more"; readonly prefix: string; readonly count: number }
);

export const ROWS_A_STEP = 50;
const SEPARATOR = ":";

/** `listed` has the most rows of each open folder, by its prefix. That of the root is empty. Keys keep their order. */
export function treeRows(
  keys: readonly Key[],
  listed: ReadonlyMap<string, number>,
  prefix = "",
  depth = 0,
): TreeRow[] {
  const groups = new Map<string | number, Key[]>();
  keys.forEach((key, at) => {
    const end = typeof key === "string" ? key.indexOf(SEPARATOR, prefix.length) : -1;
    const name = end < 0 ? at : (key as string).slice(0, end + 1);
    if (groups.get(name)?.push(key) === undefined) groups.set(name, [key]);
  });
  const all = [...groups].toSorted(([, one], [, other]) => Number(other.length > 1) - Number(one.length > 1));
  const most = listed.get(prefix) ?? ROWS_A_STEP;
  const rows = all.slice(0, most).flatMap(([inner, members]): TreeRow[] => {
    if (typeof inner === "number" || members.length === 1) return [{ kind: "key", key: members[0]!, depth }];
    const isOpen = listed.has(inner);
    const folder = {
      kind: "folder",
      prefix: inner,
      name: inner.slice(prefix.length),
      count: members.length,
      isOpen,
      depth,
    } as const;
    return [folder, ...(isOpen ? treeRows(members, listed, inner, depth + 1) : [])];
  });
  return all.length > most ? [...rows, { kind: "more", prefix, count: all.length - most, depth }] : rows;
}
