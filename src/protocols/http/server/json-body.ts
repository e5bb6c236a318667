// Reads a request's body as JSON, whatever its Content-Type says, so that a plain `curl -d` works. A large body takes several turns.
import { isUtf8 } from "node:buffer";
import { JsonLimitError, JsonReader } from "../../../base/primitives/index";
import type { JsonLimits } from "../../../base/primitives/index";
import { badRequest, tooLarge, unavailable } from "./http-error";

/** DynamoDB's 32 levels need two levels of JSON each. */
const LIMITS: JsonLimits = { depth: 80, elements: 1_000_000, names: 140_000, values: 1_000_000 };

export interface BodyListener {
  /** Makes room for more parsed values. Returns false if there is none. */
  reserve(bytes: number): boolean;
  /** An empty body counts as `{}`. */
  parsed(body: unknown): void;
  failed(error: unknown): void;
}

/** Ends with `parsed` or `failed`, usually within this call. */
export function parseBody(bytes: Buffer | undefined, listener: BodyListener): void {
  if (bytes === undefined || bytes.length === 0) listener.parsed({});
  else if (isUtf8(bytes)) advance(new JsonReader(bytes, LIMITS), listener);
  else listener.failed(badRequest("The body is not UTF-8."));
}

function advance(reader: JsonReader, listener: BodyListener): void {
  const before = reader.valueBytes;
  let isComplete: boolean;
  try {
    isComplete = reader.step();
  } catch (error) {
    return listener.failed(refusalOf(error));
  }
  if (!listener.reserve(reader.valueBytes - before)) listener.failed(noRoom());
  else if (isComplete) listener.parsed(reader.value);
  else setImmediate(advance, reader, listener);
}

export function noRoom(): Error {
  return unavailable("This port holds too many large requests. Try again.");
}

function refusalOf(error: unknown): unknown {
  if (error instanceof JsonLimitError) {
    return error.limit === "depth"
      ? badRequest(`The body is nested more than ${LIMITS.depth} levels deep.`)
      : tooLarge(
          `The body has more than ${LIMITS.values} JSON values, or an object with more than ${LIMITS.names} names.`,
        );
  }
  if (!(error instanceof SyntaxError)) return error;
  // V8 quotes the body, which may hold a password.
  const [place = ""] = / at position \d+/.exec(error.message) ?? [];
  return badRequest(`The body is not valid JSON${place}.`);
}
