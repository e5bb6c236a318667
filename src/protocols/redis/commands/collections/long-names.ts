// Checks the lengths of fields and members before a command stores them. src/storage/engine/named-rows.ts has the rows of long ones.
import { MAX_NAME_BYTES } from "../../../../storage/engine/index";
import { ERR_FIELD_TOO_LONG } from "../../errors";
import type { DataContext } from "../../table/data-context";

/** The error for a field or member of this length; undefined if it may be stored. */
export function nameRefusal(bytes: number): string | undefined {
  return bytes > MAX_NAME_BYTES ? ERR_FIELD_TOO_LONG : undefined;
}

/** Checks every `step`th argument from `first` on. Returns true after replying that one of them cannot be stored. */
export function refusesNames({ args, reply }: DataContext, first: number, step: number): boolean {
  let longest = 0;
  for (let i = first; i < args.count; i += step) longest = Math.max(longest, args.length(i));
  const error = nameRefusal(longest);
  if (error !== undefined) reply.error(error);
  return error !== undefined;
}
