// JSON.GET and JSON.MGET reply with JSON texts. The length of a text is known before it is read, so a long one is sent in parts.
import type { ByteString } from "../../../../base/primitives/index";
import {
  Indenter,
  JsonError,
  MAX_MATCHES,
  Work,
  checkHeldBytes,
  isLegacyPath,
  parsePath,
  quoted,
  selectMatches,
} from "../../../../database/json/index";
import type { Json, JsonPath, Match, Spacing } from "../../../../database/json/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ValueEncoding, ValueType } from "../../../../storage/engine/index";
import { ERR_SYNTAX } from "../../errors";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { countLookup, loadHeaders, pauseForHeaders, placeOfKey } from "../lookup";
import { isPauseDue } from "../many-arguments";
import { Pace, STEP_BYTES } from "../pace";
import { replyOfRefusal } from "../refusals";
import { announceRead, documentToRead, noSuchPath, pathAt } from "./document-command";
import { isReference, textBytesOf } from "./references";
import { StoredDocument } from "./stored-document";
import { isRootAt } from "./whole-values";

const MAX_SPACING_BYTES = 256;
/** Parsing a byte of a path takes as long as copying this many. */
const PATH_BYTE_COST = 128;
const SPACINGS = ["indent", "newline", "space"] as const;

/** JSON.GET of a whole document that has one row. It creates no text. */
export function getShortDocument(context: DataContext): void | NotReady | UseSteps {
  const { args, connection, reply, session } = context;
  if (args.count > 3 || (args.count === 3 && !isRootAt(args, 2))) return useSteps;
  const header = session.headerOf(
    session.database(connection.database),
    args.buffer,
    args.start(1),
    args.end(1),
  );
  if (header === notReady) return notReady;
  if (header === null) reply.null();
  else if (header.type !== ValueType.json || header.encoding !== ValueEncoding.packed) return useSteps;
  else if (args.count === 3 && args.is(2, "$"))
    reply.bulkViewedInBrackets(header.segment, header.restStart, header.restEnd);
  else reply.bulkViewed(header.segment, header.restStart, header.restEnd);
  countLookup(context, header !== null);
}

/** JSON.GET key [INDENT text] [NEWLINE text] [SPACE text] [NOESCAPE] [path …]. Several paths give an object with a member for each. */
export function* getTexts(context: DataContext): Steps {
  const { args, reply } = context;
  const spacing = { indent: "", newline: "", space: "" };
  // A parsed path is far larger than its text, so only one is kept at a time.
  const paths = new Set<ByteString>();
  const pace = new Pace();
  let [pathCount, isLegacy] = [0, true];
  for (let at = 2; at < args.count; at++) {
    const option = SPACINGS.find((name) => args.isWord(at, name.toUpperCase()));
    if (option !== undefined) {
      if (++at === args.count) return reply.error(ERR_SYNTAX);
      if (args.length(at) > MAX_SPACING_BYTES)
        throw new JsonError(`${option.toUpperCase()} may have at most ${MAX_SPACING_BYTES} bytes`);
      spacing[option] = args.string(at);
      // NOESCAPE asks for characters beyond ASCII as they are. They always are.
    } else if (!args.isWord(at, "NOESCAPE")) {
      const text = args.string(at);
      paths.add(text);
      isLegacy &&= isLegacyPath(text);
      pathCount++;
    }
    if (pace.isSpentByItem(args.length(at))) yield "pause";
  }
  if (pathCount === 0) paths.add(".");
  const document = yield* documentToRead(context);
  if (!document) return document === null ? reply.null() : undefined;

  const parts: Json[] = [];
  let bytes = 0;
  for (const text of paths) {
    const path = parsePath(text);
    const matches = yield* shownMatches(document, path, isLegacy);
    if (isLegacy && matches.length === 0) throw noSuchPath(path);
    bytes = yield* announceRead(matches, bytes);
    if (pathCount > 1) parts.push(`${parts.length === 0 ? "{" : ","}${quoted(path.text)}:`);
    addParts(parts, matches, isLegacy);
    if (parts.length > 4 * MAX_MATCHES)
      throw new JsonError(`the paths of a command may match at most ${2 * MAX_MATCHES} values`);
    if (pace.isSpentByItem(PATH_BYTE_COST * text.length)) yield "pause";
  }
  if (pathCount > 1) parts.push("}");
  const isSpaced = SPACINGS.some((name) => spacing[name] !== "");
  yield* isSpaced ? replySpaced(reply, document, parts, spacing) : replyWithParts(reply, document, parts);
}

/** JSON.MGET key [key …] path. Replies with null for a key that holds no document. */
export function* getTextsOfKeys(context: DataContext): Steps {
  const { args, connection, reader, reply } = context;
  const last = args.count - 1;
  const path = pathAt(args, last);
  const database = reader.database(connection.database);
  yield* loadHeaders(context, database, 1, last);
  reply.array(last - 1);
  const pace = new Pace();
  for (let at = 1; at < last; at++) {
    const place = yield* loaded(() => placeOfKey(context, at));
    countLookup(context, place.header !== null, at);
    const work = new Work();
    if (place.header?.type !== ValueType.json) reply.null();
    else yield* replyForKey(reply, new StoredDocument(reader, place, work), path);
    if (isPauseDue(at)) yield* pauseForHeaders(context, database, at + 1, last);
    else if (pace.isSpent(work.steps * STEP_BYTES)) yield "pause";
  }
}

/** The array of JSON.MGET has begun, so an error becomes its element. */
function* replyForKey(reply: ReplyWriter, document: StoredDocument, path: JsonPath): Steps {
  let matches: readonly Match[];
  try {
    matches = yield* shownMatches(document, path, path.isLegacy);
    yield* announceRead(matches);
  } catch (error) {
    return reply.error(replyOfRefusal(error));
  }
  if (path.isLegacy && matches.length === 0) return reply.null();
  yield* replyWithParts(reply, document, addParts([], matches, path.isLegacy));
}

function* shownMatches(document: StoredDocument, path: JsonPath, isLegacy: boolean): Steps<readonly Match[]> {
  const matches = yield* selectMatches(document, document.root, path);
  return isLegacy ? matches.slice(0, 1) : matches;
}

/** Adds the values and the punctuation of a path's result. */
function addParts(parts: Json[], matches: readonly Match[], isLegacy: boolean): Json[] {
  if (!isLegacy) parts.push("[");
  for (const [at, { value }] of matches.entries()) {
    if (at > 0) parts.push(",");
    parts.push(value);
  }
  if (!isLegacy) parts.push("]");
  return parts;
}

function* replyWithParts(reply: ReplyWriter, document: StoredDocument, parts: readonly Json[]): Steps {
  document.work.lift();
  reply.raw(`$${parts.reduce((sum, part) => sum + textBytesOf(part), 0)}\r\n`);
  for (const part of parts) {
    if (isReference(part)) yield* document.eachPiece(part, (piece) => reply.raw(piece));
    else reply.raw(part);
    if (document.work.isSpent(part.length)) yield "pause";
  }
  reply.raw("\r\n");
}

/** The reply begins with its length, so the text is laid out twice. */
function* replySpaced(
  reply: ReplyWriter,
  document: StoredDocument,
  parts: readonly Json[],
  spacing: Spacing,
): Steps {
  function* layOut(write: (text: ByteString) => void): Steps {
    const indenter = new Indenter(spacing, document.work, write);
    for (const part of parts) yield* document.eachPiece(part, (piece) => indenter.add(piece));
  }
  document.work.lift();
  let bytes = 0;
  yield* layOut(({ length }) => {
    bytes += length;
    checkHeldBytes(bytes, "reply");
  });
  reply.raw(`$${bytes}\r\n`);
  yield* layOut((text) => reply.raw(text));
  reply.raw("\r\n");
}
