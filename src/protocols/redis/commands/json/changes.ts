// The commands that change values of one kind: numbers, booleans, strings and arrays.
import type { ByteString } from "../../../../base/primitives/index";
import {
  JsonError,
  MAX_DEPTH,
  checkDocumentBytes,
  checkHeldBytes,
  doubleText,
  editMatches,
  immediately,
  isJsonInteger,
  isNumber,
  kindOfJson,
  memberAt,
  numberOfJson,
  selectMatches,
  tooDeep,
  unquoted,
} from "../../../../database/json/index";
import type { Container, Edited, Json, JsonPath } from "../../../../database/json/index";
import type { Steps } from "../../../../database/kv/index";
import type { DataContext } from "../../table/data-context";
import { eachInSteps } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { checkArity } from "../refusals";
import { documentToChange, integerAt, jsonAt, noSuchKey, pathAt, save, unfitPath } from "./document-command";
import { replyWithNumber } from "./inspections";
import type { StoredDocument } from "./stored-document";

/** A change of each match. It is made only if `applies` is true for the value. */
interface Change<Result> {
  readonly path: JsonPath;
  /** The kind of value, for an error. */
  readonly expected: string;
  readonly applies: (value: Json) => boolean;
  readonly edit: (document: StoredDocument, value: Json, depth: number) => Steps<Edited<Result>>;
}

/** The results for the matches, with undefined for those of another kind. A legacy path has only its last result. */
function* change<Result>(
  context: DataContext,
  { path, expected, applies, edit }: Change<Result>,
): Steps<readonly (Result | undefined)[] | undefined> {
  const document = yield* documentToChange(context);
  if (document === undefined) return undefined;
  if (document.root === "") throw noSuchKey();
  const matches = yield* selectMatches(document, document.root, path);
  const { root, results } = yield* editMatches(document, document.root, matches, (value, depth) =>
    applies(value) ? edit(document, value, depth) : immediately(undefined),
  );
  const last = results.findLast((result) => result !== undefined);
  if (path.isLegacy && last === undefined) throw unfitPath(path, matches, expected);
  if (typeof root === "string") {
    checkHeldBytes(
      results.reduce((sum, result) => sum + (typeof result === "string" ? result.length : 0), 0),
      "reply",
    );
    yield* document.setRoot(root);
    yield* save(context, [document], context.args.string(0).toLowerCase());
  }
  return path.isLegacy ? [last] : results;
}

function* changeAndReply(context: DataContext, what: Change<number | ByteString | null>): Steps {
  const { reply } = context;
  const results = yield* change(context, what);
  if (results === undefined) return;
  if (!what.path.isLegacy) reply.array(results.length);
  yield* eachInSteps(results, (result) => writeReply(reply, result ?? null));
}

type Arithmetic = (one: number, other: number) => number;

/** From the exponent 64 on, only the powers of -1, 0 and 1 fit. So the exponent is cut there. */
export function integerPower(base: bigint, exponent: bigint): bigint {
  if (exponent < 0n) throw new JsonError("an integer cannot be raised to a negative integer");
  return base ** (exponent > 65n ? 64n + (exponent % 2n) : exponent);
}

/** JSON.NUMINCRBY, JSON.NUMMULTBY and JSON.NUMPOWBY key path number. The result is an integer if both numbers are. */
export function calculating(
  ofDoubles: Arithmetic,
  ofIntegers: (one: bigint, other: bigint) => bigint,
): (context: DataContext) => Steps {
  function calculate(one: number | bigint, other: number | bigint): Json {
    if (typeof one === "bigint" && typeof other === "bigint") {
      const integer = ofIntegers(one, other);
      if (!isJsonInteger(integer)) throw new JsonError("the result does not fit into 64 bits");
      return String(integer);
    }
    const result = ofDoubles(Number(one), Number(other));
    if (!Number.isFinite(result)) throw new JsonError("result is not a number");
    return doubleText(result);
  }
  return function* (context) {
    const { args, reply } = context;
    const [given, { text }] = [pathAt(args, 2), yield* jsonAt(args, 3)];
    // In RESP3, Redis replies to these commands as if every path were a JSONPath.
    const path = reply.protocol === 3 ? { ...given, isLegacy: false } : given;
    if (!isNumber(text)) throw new JsonError(`expected a number but found ${kindOfJson(text)}`);
    const results = yield* change(context, {
      path,
      expected: "a number",
      applies: isNumber,
      edit(_, old) {
        const value = calculate(numberOfJson(old), numberOfJson(text));
        return immediately({ value, result: value });
      },
    });
    if (results === undefined) return;
    if (reply.protocol === 2)
      return reply.bulk(
        path.isLegacy ? results[0]! : `[${results.map((result) => result ?? "null").join()}]`,
      );
    reply.array(results.length);
    yield* eachInSteps(results, (result) =>
      result === undefined ? reply.null() : replyWithNumber(reply, result),
    );
  };
}

/** JSON.TOGGLE key path */
export function toggle(context: DataContext): Steps {
  const path = pathAt(context.args, 2);
  return changeAndReply(context, {
    path,
    expected: "a boolean",
    applies: (value) => value === "true" || value === "false",
    edit(_, old) {
      const isTrue = old === "false";
      return immediately({ value: String(isTrue), result: path.isLegacy ? String(isTrue) : Number(isTrue) });
    },
  });
}

/** JSON.STRAPPEND key [path] string */
export function* appendToString(context: DataContext): Steps {
  const { args } = context;
  checkArity(args, 4);
  const { text } = yield* jsonAt(args, args.count - 1);
  if (text[0] !== '"') throw new JsonError(`expected a string but found ${kindOfJson(text)}`);
  yield* changeAndReply(context, {
    path: pathAt(args, args.count === 4 ? 2 : args.count),
    expected: "string",
    applies: (value) => value[0] === '"',
    edit: (document, old) => joined(document, old, text),
  });
}

function* joined(document: StoredDocument, old: Json, end: Json): Steps<Edited<number>> {
  const value = (yield* document.text(old)).slice(0, -1) + end.slice(1);
  const result = unquoted(value).length;
  if (document.work.isSpent(value.length)) yield "pause";
  return { value, result };
}

/** Changes an opened array, and returns the result. The array counts as changed if its length has. */
type ArrayEdit = (
  array: Container,
  document: StoredDocument,
  depth: number,
) => Steps<number | ByteString | null>;

function changeArrays(context: DataContext, edit: ArrayEdit): Steps {
  return changeAndReply(context, {
    path: pathAt(context.args, 2),
    expected: "array",
    applies: (value) => value[0] === "[",
    edit: (document, old, depth) => changeArray(document, old, depth, edit),
  });
}

function* changeArray(
  document: StoredDocument,
  old: Json,
  depth: number,
  edit: ArrayEdit,
): Steps<Edited<number | ByteString | null>> {
  const array = yield* document.open(old);
  const { length } = array;
  const result = yield* edit(array, document, depth);
  return array.length === length ? { result } : { value: array.close(), result };
}

/** JSON.ARRAPPEND key path value [value …], and JSON.ARRINSERT key path index value [value …] */
export function inserting(hasIndex: boolean): (context: DataContext) => Steps {
  return function* (context) {
    const { args } = context;
    const index = hasIndex ? integerAt(args, 3) : undefined;
    const values: Json[] = [];
    const pace = new Pace();
    let [deepest, bytes] = [0, 0];
    for (let at = hasIndex ? 4 : 3; at < args.count; at++) {
      const { text, depth } = yield* jsonAt(args, at);
      bytes += text.length + 1;
      checkDocumentBytes(bytes);
      values.push(text);
      deepest = Math.max(deepest, depth);
      if (pace.isSpentByItem(args.length(at))) yield "pause";
    }
    yield* changeArrays(context, (array, _, depth) => {
      if (depth + 1 + deepest > MAX_DEPTH) throw tooDeep();
      return insert(array, index ?? array.length, values);
    });
  };
}

function* insert(array: Container, index: number, values: readonly Json[]): Steps<number> {
  if (Math.abs(index) > array.length) throw new JsonError("index out of bounds");
  yield* array.insert(index < 0 ? array.length + index : index, values);
  return array.length;
}

/** JSON.ARRPOP key [path [index]]. An index beyond an end means that end. */
export function popFromArray(context: DataContext): Steps {
  checkArity(context.args, 4);
  const index = integerAt(context.args, 3, -1);
  return changeArrays(context, (array, document) => pop(document, array, index));
}

function* pop(document: StoredDocument, array: Container, index: number): Steps<ByteString | null> {
  const { length } = array;
  if (length === 0) return null;
  const at = index < 0 ? Math.max(0, length + index) : Math.min(index, length - 1);
  const text = yield* document.text((yield* memberAt(array, at)).value);
  yield* array.remove(at, at + 1);
  return text;
}

/** JSON.ARRTRIM key path start stop. Both indexes are inclusive. */
export function trimArray(context: DataContext): Steps {
  const [start, stop] = [integerAt(context.args, 3), integerAt(context.args, 4)];
  return changeArrays(context, (array) => trim(array, start, stop));
}

function* trim(array: Container, start: number, stop: number): Steps<number> {
  const { length } = array;
  const to = Math.min(length, (stop < 0 ? Math.max(0, length + stop) : stop) + 1);
  const from = Math.min(to, start < 0 ? Math.max(0, length + start) : start);
  yield* array.remove(to, length);
  yield* array.remove(0, from);
  return array.length;
}
