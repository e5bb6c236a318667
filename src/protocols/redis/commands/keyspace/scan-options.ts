// Parses the options of SCAN and HSCAN: MATCH, COUNT, TYPE for SCAN alone, and NOVALUES for HSCAN alone.
import type { ByteString, Glob } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_NO_VALUES, ERR_SYNTAX } from "../../errors";
import { patternOf } from "../patterns";

const DEFAULT_COUNT = 10;

export interface ScanOptions {
  readonly count: number;
  readonly glob: Glob | undefined;
  /** The name of a type in lower case. Unknown names are allowed, and match no key. */
  readonly type: ByteString | undefined;
  readonly withoutValues: boolean;
}

/** The options from argument `from` on, or the error to reply with. `own` is the option that only this command has. */
export function scanOptionsOf(
  args: Arguments,
  from: number,
  own?: "TYPE" | "NOVALUES",
): ScanOptions | string {
  let count = DEFAULT_COUNT;
  let patternAt: number | undefined;
  let type: ByteString | undefined;
  let withoutValues = false;
  for (let i = from; i < args.count; i += 2) {
    if (args.isWord(i, "NOVALUES")) {
      if (own !== "NOVALUES") return ERR_NO_VALUES;
      withoutValues = true;
      i--;
      continue;
    }
    if (i + 1 === args.count) return ERR_SYNTAX;
    if (args.isWord(i, "COUNT")) {
      const wanted = args.safeInteger(i + 1) ?? args.bigInteger(i + 1);
      if (wanted === undefined) return ERR_NOT_INTEGER;
      if (wanted < 1) return ERR_SYNTAX;
      count = Number(wanted);
    } else if (args.isWord(i, "MATCH")) {
      patternAt = i + 1;
    } else if (own === "TYPE" && args.isWord(i, "TYPE")) {
      type = args.string(i + 1).toLowerCase();
    } else {
      return ERR_SYNTAX;
    }
  }
  const glob = patternAt === undefined ? undefined : patternOf(args, patternAt);
  return typeof glob === "string" ? glob : { count, glob, type, withoutValues };
}
