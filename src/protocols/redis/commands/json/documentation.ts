// COMMAND DOCS for JSON documents. The versions are those of Redis's module.
import type { DocumentationRow } from "../../documentation/documented-command";

const PATH = "O(M log N), M: visited values, N: size of the document";
const VALUES = "O(N), N: size of the values";

export const JSON_DOCUMENTATION: readonly DocumentationRow[] = [
  ["json.arrappend", "1.0.0", PATH, "Appends values to arrays.", "<key#0> <path> <value>*"],
  [
    "json.arrindex",
    "1.0.0",
    VALUES,
    "Finds a value in arrays.",
    "<key#0> <path> <value> range{<start:integer> <stop:integer>?}?",
  ],
  ["json.arrinsert", "1.0.0", PATH, "Inserts values into arrays.", "<key#0> <path> <index:integer> <value>*"],
  ["json.arrlen", "1.0.0", PATH, "Returns the lengths of arrays.", "<key#0> <path>?"],
  [
    "json.arrpop",
    "1.0.0",
    PATH,
    "Removes an element from arrays, and returns it.",
    "<key#0> place{<path> <index:integer>?}?",
  ],
  [
    "json.arrtrim",
    "1.0.0",
    VALUES,
    "Keeps only a range of arrays.",
    "<key#0> <path> <start:integer> <stop:integer>",
  ],
  ["json.clear", "2.0.0", VALUES, "Empties arrays and objects, and sets numbers to 0.", "<key#0> <path>?"],
  ["json.debug", "1.0.0", "O(1)", "Shows how documents are stored.", ""],
  ["json.debug|help", "1.0.0", "O(1)", "Lists the subcommands.", ""],
  ["json.debug|memory", "1.0.0", PATH, "Returns the sizes of values in bytes.", "<key#0> <path>?"],
  ["json.del", "1.0.0", VALUES, "Deletes values.", "<key#0> <path>?"],
  ["json.forget", "1.0.0", VALUES, "Deletes values.", "<key#0> <path>?"],
  [
    "json.get",
    "1.0.0",
    VALUES,
    "Returns values as JSON.",
    "<key#0> INDENT=<indent>? NEWLINE=<newline>? SPACE=<space>? <path>?*",
  ],
  ["json.merge", "2.6.0", VALUES, "Applies a merge patch to values.", "<key#0> <path> <value>"],
  ["json.mget", "1.0.0", VALUES, "Returns values of several documents as JSON.", "<key#0>* <path>"],
  [
    "json.mset",
    "2.6.0",
    VALUES,
    "Sets values of several documents together.",
    "triplet{<key#0> <path> <value>}*",
  ],
  ["json.numincrby", "1.0.0", PATH, "Adds to numbers.", "<key#0> <path> <value:double>"],
  ["json.nummultby", "1.0.0", PATH, "Multiplies numbers.", "<key#0> <path> <value:double>"],
  ["json.numpowby", "1.0.0", PATH, "Raises numbers to a power.", "<key#0> <path> <value:double>"],
  ["json.objkeys", "1.0.0", "O(N), N: members", "Returns the names in objects.", "<key#0> <path>?"],
  ["json.objlen", "1.0.0", PATH, "Counts the members of objects.", "<key#0> <path>?"],
  ["json.resp", "1.0.0", VALUES, "Returns values as nested replies.", "<key#0> <path>?"],
  [
    "json.set",
    "1.0.0",
    VALUES,
    "Sets a document, or values in it.",
    "<key#0> <path> <value> condition(NX | XX)?",
  ],
  ["json.strappend", "1.0.0", VALUES, "Appends to strings.", "<key#0> <path>? <value>"],
  ["json.strlen", "1.0.0", VALUES, "Returns the lengths of strings in bytes.", "<key#0> <path>?"],
  ["json.toggle", "2.0.0", PATH, "Inverts booleans.", "<key#0> <path>"],
  ["json.type", "1.0.0", PATH, "Returns the types of values.", "<key#0> <path>?"],
];
