// COMMAND DOCS for search. The versions are those of Redis's module.

import type { DocumentationRow } from "../../documentation/documented-command";

const QUERY = "<index> <query> <option>?*";
const FIELDS = "fields{<field> type(TEXT | TAG | NUMERIC | GEO | GEOSHAPE)}*";

export const SEARCH_DOCUMENTATION: readonly DocumentationRow[] = [
  ["ft._list", "2.0.0", "O(N), N: indexes", "Lists the search indexes.", ""],
  ["ft.aggregate", "1.1.0", "O(N), N: matches", "Groups, computes and sorts the matches of a query.", QUERY],
  ["ft.aliasadd", "1.0.0", "O(1)", "Gives an index a further name.", "<alias> <index>"],
  ["ft.aliasdel", "1.0.0", "O(1)", "Deletes an alias.", "<alias>"],
  ["ft.aliasupdate", "1.0.0", "O(1)", "Points an alias to another index.", "<alias> <index>"],
  [
    "ft.alter",
    "1.0.0",
    "O(1); the index is built again",
    "Adds fields to an index.",
    `<index> SCHEMA ADD ${FIELDS}`,
  ],
  ["ft.config", "1.0.0", "Depends on the subcommand", "The parameters of search.", ""],
  ["ft.config|get", "1.0.0", "O(1)", "Returns the parameters of search that match a pattern.", "<pattern>"],
  ["ft.config|help", "1.0.0", "O(1)", "Lists the subcommands.", ""],
  ["ft.config|set", "1.0.0", "O(1)", "Sets a parameter of search.", "<parameter> <value>"],
  [
    "ft.create",
    "1.0.0",
    "O(1); the index is built later",
    "Creates a search index.",
    `<index> <option>?* SCHEMA ${FIELDS}`,
  ],
  [
    "ft.cursor",
    "1.1.0",
    "O(N), N: rows",
    "Reads or deletes a cursor.",
    "action(READ | DEL) <index> <cursor:integer> COUNT=<count:integer>?",
  ],
  ["ft.del", "1.0.0", "O(1)", "Deletes a key that belongs to an index.", "<index> <key#0> DD?"],
  ["ft.dictadd", "1.4.0", "O(N), N: all words", "Adds words to a dictionary.", "<dictionary> <word>*"],
  ["ft.dictdel", "1.4.0", "O(N), N: all words", "Deletes words from a dictionary.", "<dictionary> <word>*"],
  ["ft.dictdump", "1.4.0", "O(N), N: all words", "Lists the words of a dictionary.", "<dictionary>"],
  ["ft.dropindex", "2.0.0", "O(1); with DD O(N), N: all keys", "Deletes an index.", "<index> DD?"],
  ["ft.explain", "1.0.0", "O(1)", "Shows how a query is understood.", QUERY],
  ["ft.explaincli", "1.0.0", "O(1)", "Shows how a query is understood, line by line.", QUERY],
  ["ft.get", "1.0.0", "O(N), N: fields", "Returns a document of an index.", "<index> <key#0>"],
  ["ft.info", "1.0.0", "O(1)", "Describes an index and the progress of its build.", "<index>"],
  ["ft.mget", "1.0.0", "O(N), N: fields", "Returns documents of an index.", "<index> <key#0>*"],
  [
    "ft.profile",
    "2.2.0",
    "That of the query",
    "Runs a query, and shows the time and the matches of each condition.",
    "<index> command(SEARCH | AGGREGATE) LIMITED? QUERY=<query> <option>?*",
  ],
  ["ft.search", "1.0.0", "O(N), N: entries of the query's terms", "Finds documents.", QUERY],
  [
    "ft.spellcheck",
    "1.4.0",
    "O(N), N: words of the index",
    "Suggests words for those that no document has.",
    "<index> <query> DISTANCE=<distance:integer>?",
  ],
  [
    "ft.sugadd",
    "1.0.0",
    "O(log N)",
    "Adds a suggestion.",
    "<key#0> <word> <score:double> INCR? PAYLOAD=<payload>?",
  ],
  ["ft.sugdel", "1.0.0", "O(log N)", "Deletes a suggestion.", "<key#0> <word>"],
  [
    "ft.sugget",
    "1.0.0",
    "O(N), N: suggestions with the prefix; all with FUZZY",
    "Completes a prefix.",
    "<key#0> <word> FUZZY? WITHSCORES? WITHPAYLOADS? MAX=<count:integer>?",
  ],
  ["ft.suglen", "1.0.0", "O(1)", "Counts suggestions.", "<key#0>"],
  ["ft.syndump", "1.2.0", "O(N), N: synonyms", "Lists the synonyms of an index.", "<index>"],
  ["ft.synupdate", "1.2.0", "O(1)", "Adds words to a group of synonyms.", "<index> <group> <word>*"],
  ["ft.tagvals", "1.0.0", "O(N), N: tags", "Lists the tags of a field.", "<index> <field>"],
];
