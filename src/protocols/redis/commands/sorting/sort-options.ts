// The options of SORT and SORT_RO.
import type { ByteString } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_SYNTAX } from "../../errors";
import { integerWithin } from "../integer-arguments";
import { KeyPattern } from "./key-pattern";

export interface SortOptions {
  isDescending: boolean;
  /** Compares texts instead of numbers. */
  isAlphabetic: boolean;
  offset: number;
  /** Negative for all. */
  count: number;
  /** Names the value that decides the place of an element. Undefined for the element itself. */
  by: KeyPattern | undefined;
  /** BY named a pattern without an asterisk: the elements keep their order. */
  keepsOrder: boolean;
  /** Name the values that are shown for an element. Empty for the element itself. */
  readonly get: KeyPattern[];
  storeAt: number | undefined;
}

/** The errors for BY and GET where they may not look up other keys. */
export interface DeniedLookups {
  readonly by: string;
  readonly get: string;
}

/** Returns the error to reply with if the options are wrong. `denied` is called only for options that look up other keys. */
export function sortOptionsOf(
  args: Arguments,
  mayStore: boolean,
  denied: () => DeniedLookups | undefined,
): SortOptions | string {
  const options: SortOptions = {
    isDescending: false,
    isAlphabetic: false,
    offset: 0,
    count: -1,
    by: undefined,
    keepsOrder: false,
    get: [],
    storeAt: undefined,
  };
  const pattern = (at: number): ByteString => args.string(at);
  for (let i = 2; i < args.count; i++) {
    const left = args.count - i - 1;
    if (args.isWord(i, "ASC")) options.isDescending = false;
    else if (args.isWord(i, "DESC")) options.isDescending = true;
    else if (args.isWord(i, "ALPHA")) options.isAlphabetic = true;
    else if (left >= 2 && args.isWord(i, "LIMIT")) {
      const offset = integerWithin(args, ++i);
      const count = integerWithin(args, ++i);
      if (offset === undefined || count === undefined) return ERR_NOT_INTEGER;
      Object.assign(options, { offset, count });
    } else if (mayStore && left >= 1 && args.isWord(i, "STORE")) options.storeAt = ++i;
    else if (left >= 1 && args.isWord(i, "BY")) {
      options.by = new KeyPattern(pattern(++i));
      if (!options.by.hasAsterisk) options.keepsOrder = true;
      const error = options.by.hasAsterisk ? denied()?.by : undefined;
      if (error !== undefined) return error;
    } else if (left >= 1 && args.isWord(i, "GET")) {
      const error = denied()?.get;
      if (error !== undefined) return error;
      options.get.push(new KeyPattern(pattern(++i)));
    } else return ERR_SYNTAX;
  }
  return options;
}

/** The positions of the keys: that of the collection, and that behind the last STORE. */
export function sortKeys(args: Arguments, nameAt: number): readonly number[] {
  let storeAt: number | undefined;
  for (let i = nameAt + 2; i < args.count; i++) {
    if (args.isWord(i, "LIMIT")) i += 2;
    else if (args.isWord(i, "GET") || args.isWord(i, "BY")) i++;
    else if (args.isWord(i, "STORE") && i + 1 < args.count) storeAt = i + 1;
  }
  return storeAt === undefined ? [nameAt + 1] : [nameAt + 1, storeAt];
}
