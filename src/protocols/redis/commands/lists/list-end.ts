// The two ends of a list, and the events of adding and removing elements there.
import type { Arguments } from "../../../../formats/resp/index";

export type ListEnd = "left" | "right";

/** LEFT or RIGHT; undefined is a syntax error. */
export function listEndOf(args: Arguments, index: number): ListEnd | undefined {
  if (args.isWord(index, "LEFT")) return "left";
  return args.isWord(index, "RIGHT") ? "right" : undefined;
}

export const PUSH_EVENT: Readonly<Record<ListEnd, string>> = { left: "lpush", right: "rpush" };
export const POP_EVENT: Readonly<Record<ListEnd, string>> = { left: "lpop", right: "rpop" };
