// The shared parts of the search commands.

import type { ByteString } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { ContextWith } from "../../table/context";
import type { SharedChangeContext } from "../unkeyed-rows";

export type SearchContext = SharedChangeContext &
  ContextWith<
    "hasLeft" | "homeNode" | "protocol" | "replies" | "sendPart" | "peer" | "user",
    "clock" | "nodeId" | "placement" | "runRequest" | "scheduler" | "search"
  >;

/** Clients compare this text, so it has no code. */
export const ERR_INDEX_EXISTS = "Index already exists";

/** The words of the command, from this one on. */
export function wordsFrom(args: Arguments, first: number): ByteString[] {
  const words: ByteString[] = [];
  for (let at = first; at < args.count; at++) words.push(args.string(at));
  return words;
}
