// Checks the lengths of fields and members before a command stores them. src/storage/engine/named-rows.ts has the rows of long ones.
import { Level } from "../../../../base/primitives/index";
import { MAX_NAME_BYTES, isLongName } from "../../../../storage/engine/index";
import { ERR_FIELD_TOO_LONG } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { belowLevel } from "../level";

/** The error for a field or member of this length; undefined if it may be stored. */
export function nameRefusal({ server }: DataContext, bytes: number): string | undefined {
  if (!isLongName(bytes)) return undefined;
  if (bytes > MAX_NAME_BYTES) return ERR_FIELD_TOO_LONG;
  if (server.level.use(Level.longMembers)) return undefined;
  return belowLevel(Level.longMembers, "A field or member of more than 64 KiB");
}

/** Checks every `step`th argument from `first` on. Returns true after replying that one of them cannot be stored. */
export function refusesNames(context: DataContext, first: number, step: number): boolean {
  const { args, reply } = context;
  let longest = 0;
  for (let i = first; i < args.count; i += step) longest = Math.max(longest, args.length(i));
  const error = nameRefusal(context, longest);
  if (error !== undefined) reply.error(error);
  return error !== undefined;
}
