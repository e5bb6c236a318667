// The regular expressions of the filter `=~`. Those of JavaScript can take exponential time, so these come from re2js.
import { bytesOf, errorText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { Steps } from "../kv/index";
import { JsonError } from "./limits";
import type { Work } from "./limits";

/** The part of the package that is used. */
interface Package {
  readonly RE2JS: { compile(pattern: string): Expression };
}

interface Expression {
  matcher(text: string): { find(): boolean };
  programSize(): number;
}

const MAX_PATTERN_BYTES = 1024;
/** A match cannot pause. Its time grows with the size of the compiled expression times the length of the string. */
const MAX_MATCH_COST = 2 ** 25;
/** Compiling takes as long as matching a string of this length. */
const COMPILING_BYTES = 256;

export class Patterns {
  /** A filter tests many values with one pattern. */
  private last: { readonly pattern: ByteString; readonly expression: Expression } | undefined;

  constructor(private readonly work: Work) {}

  /** Whether a part of the text matches. */
  *isFound(pattern: ByteString, text: ByteString): Steps<boolean> {
    const isNew = this.last?.pattern !== pattern;
    if (isNew) this.last = { pattern, expression: compile(pattern) };
    const { expression } = this.last!;
    const size = expression.programSize();
    if (size * text.length > MAX_MATCH_COST)
      throw new JsonError("a string is too long for this regular expression");
    if (this.work.isSpent(size * (text.length + (isNew ? COMPILING_BYTES : 0)))) yield "pause";
    return expression.matcher(bytesOf(text).toString()).find();
  }
}

function compile(pattern: ByteString): Expression {
  if (pattern.length > MAX_PATTERN_BYTES)
    throw new JsonError(`a regular expression may have at most ${MAX_PATTERN_BYTES} bytes`);
  // oxlint-disable-next-line typescript/no-require-imports -- Most nodes never need it, and `selectInText` cannot wait for `import()`.
  const { RE2JS } = require("re2js") as Package;
  try {
    return RE2JS.compile(bytesOf(pattern).toString());
  } catch (error) {
    throw new JsonError(`invalid regular expression: ${Buffer.from(errorText(error)).toString("latin1")}`);
  }
}
