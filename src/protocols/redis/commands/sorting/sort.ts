// SORT and SORT_RO. The elements are sorted in memory, so their size is limited.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { mayReadAllKeys } from "../../access/permission";
import { askForOtherGroups } from "../../path/routing/sites";
import {
  ERR_SORT_BY_DENIED,
  ERR_SORT_BY_IN_CLUSTER,
  ERR_SORT_GET_DENIED,
  ERR_SORT_GET_IN_CLUSTER,
  ERR_SORT_NUMBERS,
  ERR_WRONG_TYPE,
} from "../../errors";
import type { CommandSpec, Evaluation } from "../../table/command";
import { Access, Flags, evaluated, inGroup, key } from "../../table/rows";
import type { Keys } from "../../table/rows";
import type { ContextWith } from "../../table/context";
import { storeList } from "../lists/list-builder";
import type { ListBuilder } from "../lists/list-builder";
import { countLookup, placeOfKey } from "../lookup";
import { eachTextInSteps } from "../many-arguments";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import { withResultSize } from "../sorted-sets/result-size";
import type { ResultSize } from "../sorted-sets/result-size";
import { replyWithString } from "../strings/string-chunks";
import { definitionOf } from "../types/value-types";
import type { StoredValue } from "../types/stored-value";
import { eachValue, lengthOf, textOfValue } from "./pattern-values";
import type { PatternValue } from "./pattern-values";
import { sortKeys, sortOptionsOf } from "./sort-options";
import type { DeniedLookups, SortOptions } from "./sort-options";
import { inOrder } from "./sort-order";

type SortContext = ContextWith<"placement" | "needsOtherGroups" | "transaction" | "user", "coordinator">;

const IN_CLUSTER_MODE = { by: ERR_SORT_BY_IN_CLUSTER, get: ERR_SORT_GET_IN_CLUSTER } as const;
const WITHOUT_RIGHTS = { by: ERR_SORT_BY_DENIED, get: ERR_SORT_GET_DENIED } as const;

/** BY and GET can name any key. So they need the right to read all of them, and all of them in the same group. */
function deniedLookups(context: SortContext, name: string): DeniedLookups | undefined {
  const { connection, server } = context;
  if (server.settings.clusterMode) return IN_CLUSTER_MODE;
  if (connection.placement.only === undefined) {
    // If a transaction can run the command again, this error is taken back.
    askForOtherGroups(context);
    return IN_CLUSTER_MODE;
  }
  return mayReadAllKeys(connection.user, name) ? undefined : WITHOUT_RIGHTS;
}

function sorting(mayStore: boolean): (context: SortContext) => Steps {
  const name = mayStore ? "sort" : "sort_ro";
  return function* (context) {
    const { args, reply } = context;
    const options = sortOptionsOf(args, mayStore, () => deniedLookups(context, name));
    if (typeof options === "string") return reply.error(options);
    const { database, key, header } = yield* loaded(() => placeOfKey(context));
    countLookup(context, header !== null);
    if (header !== null && definitionOf(header).eachElement === undefined) return reply.error(ERR_WRONG_TYPE);
    if (header !== null && header.length > ELEMENTS_A_TURN) yield "long";
    const value = header === null ? undefined : { database, key, header };
    yield* withResultSize(context.server, (size) => sortValue(context, value, options, size));
  };
}

function* sortValue(
  context: SortContext,
  value: StoredValue | undefined,
  options: SortOptions,
  size: ResultSize,
): Steps {
  const elements = value === undefined ? [] : yield* sortedElements(context, value, options, size);
  if (elements === undefined) return;
  if (options.storeAt === undefined) yield* show(context, elements, options);
  else yield* store(context, elements, options, context.args.string(options.storeAt));
}

/** The elements that the result shows, in order. Returns undefined after replying with an error. */
function* sortedElements(
  context: SortContext,
  value: StoredValue,
  options: SortOptions,
  size: ResultSize,
): Steps<readonly ByteString[] | undefined> {
  const { reader, reply } = context;
  const { length, type } = value.header;
  const from = Math.min(Math.max(options.offset, 0), length);
  const to = options.count < 0 ? length : Math.min(length, from + options.count);
  // The order of a set has no meaning. If the result is stored or a script gets it, it must at least be a certain order.
  const needsOrder = options.storeAt !== undefined || context.connection.transaction.isInScript;
  const isForced = options.keepsOrder && type === ValueType.set && needsOrder;
  const keepsOrder = options.keepsOrder && !isForced;

  const elements: ByteString[] = [];
  let isTooLarge = false;
  const [first, end] = keepsOrder ? [from, to] : [0, length];
  const isReversed = keepsOrder && options.isDescending;
  if (first < end)
    yield* definitionOf(value.header).eachElement!(
      reader,
      value,
      { from: first, to: end, isReversed },
      (page) => {
        for (const element of page) {
          if (!size.add(element)) isTooLarge = true;
          else elements.push(element);
        }
        return !isTooLarge;
      },
    );
  if (!isTooLarge && keepsOrder) return elements;
  const rules = isForced ? { ...options, isAlphabetic: true, by: undefined } : options;
  const result = isTooLarge ? "too large" : yield* inOrder(context, elements, rules, size);
  if (typeof result !== "string") return result.slice(from, to);
  reply.error(result === "too large" ? size.error : ERR_SORT_NUMBERS);
  return undefined;
}

function* show(context: SortContext, elements: readonly ByteString[], { get }: SortOptions): Steps {
  const { reply } = context;
  const pace = new Pace();
  reply.array(elements.length * Math.max(get.length, 1));
  if (get.length === 0) return yield* eachTextInSteps(elements, pace, (element) => reply.bulk(element));
  yield* eachValue(context, get, elements, (values) => showValues(context, values, pace));
}

function* showValues({ reader, reply }: SortContext, values: readonly PatternValue[], pace: Pace): Steps {
  for (const value of values) {
    if (value === null) reply.null();
    else if (typeof value === "string") reply.bulk(value);
    else yield* replyWithString(reader, reply, value, 0, value.header.length);
    if (pace.isSpentByItem(lengthOf(value))) yield "pause";
  }
}

function store(
  context: SortContext,
  elements: readonly ByteString[],
  { get }: SortOptions,
  target: ByteString,
): Steps {
  return storeList(context, target, "sortstore", (builder) => {
    const pace = new Pace();
    const add = (values: readonly PatternValue[]): Steps => addValues(context, builder, values, pace);
    return get.length === 0 ? add(elements) : eachValue(context, get, elements, add);
  });
}

function* addValues(
  context: SortContext,
  builder: ListBuilder,
  values: readonly PatternValue[],
  pace: Pace,
): Steps {
  for (const value of values) {
    const text = typeof value === "string" ? value : ((yield* textOfValue(context, value)) ?? "");
    builder.add(text);
    if (pace.isSpentByItem(text.length)) yield "stage";
  }
}

const COLLECTION = { keys: [1, 1, 1], access: Access.read } as const;
const LOOKED_UP = {
  keys: "unknown",
  access: Access.read,
  notes:
    "For the optional BY/GET keyword. It is marked 'unknown' because the key names derive from the content of the key we sort",
} as const;
const TARGET = {
  keys: "unknown",
  access: Access.overwrite,
  notes:
    "For the optional STORE keyword. It is marked 'unknown' because the keyword can appear anywhere in the argument array",
} as const;
const SORT_KEYS: Keys = {
  ...key(Access.overwrite),
  findKeys: sortKeys,
  keySpecifications: [COLLECTION, LOOKED_UP, TARGET],
};
const SORT_RO_KEYS: Keys = { keys: [1, 1, 1], keySpecifications: [COLLECTION, LOOKED_UP] };
const SORT: Evaluation<SortContext> = {
  run: sorting(true),
  onlyReads: (args) => sortKeys(args, 0).length === 1,
  sharesGroup(args) {
    // Without an asterisk, a pattern names no other key.
    for (let at = 2; at + 1 < args.count; at++)
      if ((args.isWord(at, "BY") || args.isWord(at, "GET")) && args.string(at + 1).includes("*"))
        return undefined;
    return sortKeys(args, 0).length > 1 ? "at any pause" : undefined;
  },
};
const EXTRAS = { categories: ["set", "sortedset", "list", "dangerous"] };

export const SORT_COMMANDS: readonly CommandSpec<SortContext>[] = inGroup("generic", [
  evaluated("sort", -2, Flags.add, SORT_KEYS, SORT, EXTRAS),
  evaluated("sort_ro", -2, Flags.read, SORT_RO_KEYS, sorting(false), EXTRAS),
]);
