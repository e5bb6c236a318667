// Finds every error that src/adapters/redis and src/resp can send: all texts and templates in their syntax trees that read like
// an error. A new error can therefore not be forgotten.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import * as ts from "typescript";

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
function isEndOfText(node: ts.Node, text: string): boolean {
  if (text.startsWith("Protocol error: ")) return true;
  return ts.isPropertyAssignment(node.parent) && node.parent.name.getText() === "problem";
}

/** Searches files, and directories with everything in them. */
export function errorTextsOf(places: readonly string[]): SourceText[] {
  const found = new Map<string, SourceText>();
  const visit = (node: ts.Node): void => {
    const text = textOf(node);
    if (text === ERR_AND_MORE) return;
    if (text === undefined) return ts.forEachChild(node, visit);
    const isEnd = isEndOfText(node, text);
    if (!isEnd && (!ERROR.test(text) || NO_CODES.test(text))) return;
    const pattern = text.split(FILLED).map(escaped).join("[^]*");
    found.set(text, { shown: text, pattern: new RegExp(`${isEnd ? "" : "^"}${pattern}$`) });
  };
  for (const file of places.flatMap(filesOf)) {
    visit(ts.createSourceFile(file, readFileSync(file, "utf8"), ts.ScriptTarget.Latest, true));
  }
  return [...found.values()];
}

/** The text of a literal, a template or a sum of both; undefined for any other expression. */
function textOf(node: ts.Node): string | undefined {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isTemplateExpression(node)) {
    return node.head.text + node.templateSpans.map(({ literal }) => FILLED + literal.text).join("");
  }
  if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.PlusToken) return undefined;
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
