// Finds every error that src/protocols/redis and src/formats/resp can send: all texts and templates in their syntax trees that read like
// an error. A new error can therefore not be forgotten.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { parse } from "@babel/parser";
import { isIdentifier, isObjectProperty, traverse } from "@babel/types";
import type { Node, TraversalAncestors } from "@babel/types";

export interface SourceText {
  /** The text, with `…` for each part that is filled in. */
  readonly shown: string;
  /** Matches an error of this text. */
  readonly pattern: RegExp;
}

/**
 * For example "ERR some words". Help texts and notes also begin with a word in capitals, but it is never an error code.
 */
const ERROR = /^(?:ERR|[A-Z]{6,}) [^<\s]/;
const NO_CODES = /^(?:UPDATE|OBJECT|MEMORY|SLOWLOG|LATENCY|SELECT|CLUSTER|SENTINEL) /;
/** Files whose texts are not replies. */
const LEFT_OUT = /documentation/;
const FILLED = "\u2026";
/** The beginning of an error whose text comes from elsewhere. */
const ERR_AND_MORE = `ERR ${FILLED}`;

/**
 * Some texts are only the end of an error, because another file puts the beginning before them: protocol errors, and
 * the reasons why CONFIG SET refuses a value.
 */
function isEndOfText(parent: Node | undefined, text: string): boolean {
  if (text.startsWith("Protocol error: ")) return true;
  return isObjectProperty(parent) && isIdentifier(parent.key, { name: "problem" });
}

/** Searches files, and directories with everything in them. */
export function errorTextsOf(places: readonly string[]): SourceText[] {
  const found = new Map<string, SourceText>();
  const visit = (node: Node, ancestors: TraversalAncestors): void => {
    const text = textOf(node);
    if (text === undefined || text === ERR_AND_MORE) return;
    if (ancestors.some((outer) => textOf(outer.node) !== undefined)) return;
    const isEnd = isEndOfText(ancestors.at(-1)?.node, text);
    if (!isEnd && (!ERROR.test(text) || NO_CODES.test(text))) return;
    const pattern = text.split(FILLED).map(escaped).join("[^]*");
    found.set(text, { shown: text, pattern: new RegExp(`${isEnd ? "" : "^"}${pattern}$`) });
  };
  for (const file of places.flatMap(filesOf)) {
    traverse(parse(readFileSync(file, "utf8"), { sourceType: "module", plugins: ["typescript"] }), visit);
  }
  return [...found.values()];
}

/** The text of a literal, a template or a sum of both; undefined for any other expression. */
function textOf(node: Node): string | undefined {
  if (node.type === "StringLiteral") return node.value;
  if (node.type === "TemplateLiteral") return node.quasis.map(({ value }) => value.cooked).join(FILLED);
  if (node.type !== "BinaryExpression" || node.operator !== "+") return undefined;
  const left = textOf(node.left);
  return left === undefined ? undefined : left + (textOf(node.right) ?? FILLED);
}

function filesOf(directory: string): string[] {
  if (directory.endsWith(".ts")) return [directory];
  return readdirSync(directory, { withFileTypes: true })
    .map((entry) => ({ entry, path: join(directory, entry.name) }))
    .filter(({ path }) => !LEFT_OUT.test(path))
    .flatMap(({ entry, path }) => (entry.isDirectory() || path.endsWith(".ts") ? filesOf(path) : []));
}

function escaped(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}
