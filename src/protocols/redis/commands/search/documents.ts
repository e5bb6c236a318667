// Reads hashes and JSON documents for indexes and for the replies of queries.

import { BasaltError } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { JsonError, checkDocumentBytes, parsePath, selectMatches } from "../../../../database/json/index";
import type { JsonPath } from "../../../../database/json/index";
import { allReady, liveHashOf, loaded, nextExpiryOf } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import {
  coversKey,
  fitsFields,
  mayNotFit,
  membership,
  refusal,
  shown,
} from "../../../../database/search/index";
import type { Definition, Document, DocumentSource, Found, Pairs } from "../../../../database/search/index";
import { ValueType } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { contentsOf } from "../collections/named-elements";
import { eachNamedElement } from "../collections/named-runs";
import { StoredDocument, documentText } from "../json/stored-document";
import type { StoredValue } from "../types/stored-value";

const HEADERS_AT_ONCE = 256;
/** A double has no more room beside the milliseconds. */
const BIRTHS_PER_MS = 2048;

/** Throws a refusal. */
export function pathOf(source: ByteString): JsonPath {
  try {
    return parsePath(source);
  } catch (error) {
    throw error instanceof JsonError ? refusal(`Invalid JSONPath ${shown(source)}: ${error.message}`) : error;
  }
}

/** Reads the documents of one index, in database 0. */
export class Documents implements DocumentSource {
  private readonly database: number;
  private readonly paths = new Map<ByteString, JsonPath>();
  private isMember: ((document: Document) => boolean) | undefined;

  constructor(
    private readonly reader: Reader,
    private readonly definition: Definition,
  ) {
    this.database = reader.database(0);
  }

  hasType({ type }: ValueHeader): boolean {
    return type === (this.definition.on === "JSON" ? ValueType.json : ValueType.hash);
  }

  *each(
    keys: readonly ByteString[],
    visit: (key: ByteString, value: StoredValue | undefined, at: number) => Steps,
  ): Steps {
    const { reader, database } = this;
    for (let first = 0; first < keys.length; first += HEADERS_AT_ONCE) {
      const part = keys.slice(first, first + HEADERS_AT_ONCE);
      const headers = yield* loaded(() => allReady(part.map((key) => reader.header(database, key))));
      for (const [at, header] of headers.entries()) {
        const key = part[at]!;
        yield* visit(
          key,
          header !== null && this.hasType(header) ? { database, key, header } : undefined,
          first + at,
        );
      }
      if (first + HEADERS_AT_ONCE < keys.length) yield "pause";
    }
  }

  *forIndex(key: ByteString, value: StoredValue | undefined): Steps<Document> {
    if (value === undefined) return { key, dueMs: 0 };
    const dueMs =
      this.definition.on === "JSON"
        ? value.header.expiryMs
        : yield* loaded(() => nextExpiryOf(this.reader, value));
    const birth =
      value.header.versionMs + Math.min(value.header.versionCounter, BIRTHS_PER_MS - 1) / BIRTHS_PER_MS;
    try {
      return { key, dueMs, birth, found: yield* this.found(value, this.definition.sources) };
    } catch (error) {
      if (!(error instanceof BasaltError) || error.code !== "SEARCH_REFUSED") throw error;
      return { key, dueMs, problem: error.message };
    }
  }

  /** Whether a build of the index would add the key. */
  *isIndexable(value: StoredValue): Steps<boolean> {
    const { definition } = this;
    if (!coversKey(definition, value.key)) return false;
    if (definition.filter === undefined && !mayNotFit(definition)) return true;
    const document = yield* this.forIndex(value.key, value);
    this.isMember ??= membership(definition);
    return this.isMember(document) && fitsFields(definition, document);
  }

  *found(value: StoredValue, sources: readonly ByteString[]): Steps<readonly Found[]> {
    if (this.definition.on === "JSON") return yield* this.matches(value, sources);
    const hash = yield* loaded(() => liveHashOf(this.reader, value));
    const contents = yield* loaded(() => contentsOf(hash.reader, hash, sources));
    return contents.map((content) => (content === null ? [] : [content]));
  }

  *whole(value: StoredValue, count: (bytes: number) => void): Steps<Pairs> {
    if (this.definition.on === "JSON") {
      count(value.header.length);
      return [["$", yield* documentText(this.reader, value)]];
    }
    const pairs: Pairs = [];
    const hash = yield* loaded(() => liveHashOf(this.reader, value));
    yield* eachNamedElement(hash.reader, hash, (name, content) => {
      count(name.length + content.length);
      pairs.push([name, content]);
    });
    return pairs;
  }

  private *matches(value: StoredValue, sources: readonly ByteString[]): Steps<readonly Found[]> {
    const { paths, definition } = this;
    const document = new StoredDocument(this.reader, value);
    const found = sources.map((): ByteString[] => []);
    let bytes = 0;
    try {
      for (const [at, source] of sources.entries()) {
        // In a query, any other word is the name of a property that the document lacks.
        if (!source.startsWith("$") && !definition.sources.includes(source)) continue;
        if (!paths.has(source)) paths.set(source, pathOf(source));
        for (const match of yield* selectMatches(document, document.root, paths.get(source)!)) {
          bytes += document.bytesOf(match.value);
          checkDocumentBytes(bytes);
          found[at]!.push(yield* document.text(match.value));
        }
      }
    } catch (error) {
      throw error instanceof JsonError ? refusal(error.message) : error;
    }
    return found;
  }
}
