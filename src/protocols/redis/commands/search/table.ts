// The rows of the search commands.

import { BasaltError } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { isSearchError } from "../../../../database/search/index";
import type { DataContext } from "../../table/data-context";
import { Access, Flags, NO_KEYS, evaluated, inModule, key, keyRange, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import type { ConfigContext } from "../server/config-set";
import { FT_CONFIG } from "./config";
import * as definitions from "./definitions";
import * as dictionaries from "./dictionaries";
import { deleteInBatches, isDeletedInBatches } from "./document-deletion";
import * as queries from "./queries";
import type { SearchContext } from "./search-context";
import * as single from "./single-documents";
import * as suggestions from "./suggestions";

type Run = (context: SearchContext) => Steps;

/** A command may have many keys or parameters, but it is parsed in one turn. */
const MAX_WORDS = 100_000;
const CODES: Readonly<Record<string, string>> = {
  SEARCH_NO_LEADER: "TRYAGAIN ",
  SEARCH_BUILDING: "TRYAGAIN ",
  SEARCH_FORBIDDEN: "NOPERM ",
  // Clients compare the whole text.
  SEARCH_NO_INDEX: "",
};

/** In Redis, these commands say "no such index", and their clients look for that phrase. */
const SAYS_NO_SUCH_INDEX = /^ft\.(?:search|aggregate|hybrid|profile|explain|explaincli)$/i;

/** The function throws its errors before it has any effect, and before it replies. */
function withErrors<Context extends Pick<DataContext, "args" | "reply">>(
  run: (context: Context) => Steps,
): (context: Context) => Steps {
  return function* (context) {
    const { args, reply } = context;
    try {
      if (args.count > MAX_WORDS)
        throw new BasaltError("SEARCH_REFUSED", `A search command has at most ${MAX_WORDS} arguments`);
      yield* run(context);
    } catch (error) {
      if (!isSearchError(error)) throw error;
      const needsPhrase = error.code === "SEARCH_NO_INDEX" && SAYS_NO_SUCH_INDEX.test(args.string(0));
      const message = needsPhrase ? `${error.message}: no such index` : error.message;
      reply.error(`${CODES[error.code] ?? "ERR "}${message.replace(/[\r\n]/g, " ")}`);
    }
  };
}

function change(name: string, arity: number, run: Run, adds = true): Row<SearchContext> {
  return evaluated(name, arity, [...(adds ? Flags.add : Flags.write), "noscript"], NO_KEYS, withErrors(run));
}

function drop(name: string): Row<SearchContext> {
  return evaluated(name, -2, [...Flags.write, "noscript"], NO_KEYS, {
    run: withErrors(definitions.dropIndex),
    inParts: (context) => (isDeletedInBatches(context) ? withErrors(deleteInBatches)(context) : undefined),
  });
}

function listing(name: string, arity: number, run: Run): Row<SearchContext> {
  return evaluated(name, arity, ["noscript"], NO_KEYS, withErrors(run), {
    categories: ["read", "search"],
  });
}

/** An index has only committed changes, so it cannot serve a transaction. */
function query(name: string, arity: number, run: Run): Row<SearchContext> {
  return local(name, arity, ["noscript", "no_multi"], withErrors(run), {
    categories: ["read", "search"],
  });
}

const MODULE = { group: "search", category: "search" };

export const SEARCH_COMMANDS = inModule<SearchContext & ConfigContext & DataContext>(MODULE, [
  change("ft.create", -2, definitions.create),
  change("ft.alter", -5, definitions.alter),
  drop("ft.dropindex"),
  drop("ft.drop"),
  change("ft.aliasadd", 3, definitions.addAlias),
  change("ft.aliasupdate", 3, definitions.updateAlias),
  change("ft.aliasdel", 2, definitions.deleteAlias, false),
  change("ft.synupdate", -4, definitions.updateSynonyms),
  change("ft.dictadd", -3, dictionaries.addWords),
  change("ft.dictdel", -3, dictionaries.deleteWords, false),
  listing("ft.dictdump", 2, dictionaries.dumpWords),
  listing("ft._list", 1, definitions.list),
  listing("ft.syndump", 2, definitions.dumpSynonyms),
  evaluated("ft.get", 3, Flags.read, key(Access.read, 2), withErrors(single.reading(true))),
  evaluated("ft.mget", -3, Flags.read, keyRange(Access.read, 2), withErrors(single.reading(false))),
  evaluated("ft.del", -3, Flags.write, key(Access.delete, 2), withErrors(single.remove)),
  evaluated("ft.sugadd", -4, Flags.add, key(Access.update), withErrors(suggestions.add)),
  evaluated("ft.sugdel", 3, Flags.write, key(Access.delete), withErrors(suggestions.remove)),
  evaluated("ft.sugget", -3, Flags.read, key(Access.read), withErrors(suggestions.get)),
  evaluated("ft.suglen", 2, Flags.read, key(Access.inspect), withErrors(suggestions.count)),
  query("ft.search", -3, queries.search),
  query("ft.aggregate", -3, queries.aggregate),
  query("ft.hybrid", -7, queries.hybrid),
  query("ft.cursor", -4, queries.cursor),
  query("ft.info", 2, queries.info),
  query("ft.explain", -3, queries.explaining(false)),
  query("ft.explaincli", -3, queries.explaining(true)),
  query("ft.profile", -5, queries.profile),
  query("ft.spellcheck", -3, queries.spellCheck),
  query("ft.tagvals", 3, queries.tagValues),
  FT_CONFIG,
]);
