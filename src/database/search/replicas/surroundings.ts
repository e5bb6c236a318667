// The parts of a node that search needs. It does not know how hashes and JSON documents are stored, so the Redis adapter reads them.

import type { ByteString, Pacer } from "../../../base/primitives/index";
import type { Reader, Steps } from "../../kv/index";
import type { Storage, ValueHeader } from "../../../storage/engine/index";
import type { Definition } from "../language/definition";
import { damage } from "../language/words";
import type { Document, Found, Pairs } from "../store/document";
import type { StepSurroundings } from "./background-steps";

export interface SourceValue {
  readonly database: number;
  readonly key: ByteString;
  readonly header: ValueHeader;
}

/** Reads the documents of one index, in database 0. */
export interface DocumentSource {
  hasType(header: ValueHeader): boolean;
  /** Visits the keys in their order. `value` is undefined if the key is absent or has another type. */
  each(
    keys: readonly ByteString[],
    visit: (key: ByteString, value: SourceValue | undefined, at: number) => Steps,
  ): Steps;
  /** Everything that the index needs. */
  forIndex(key: ByteString, value: SourceValue | undefined): Steps<Document>;
  /** Throws a refusal if a path is malformed, or exceeds a limit. */
  found(value: SourceValue, sources: readonly ByteString[]): Steps<readonly Found[]>;
  /** All fields of a hash, or a JSON document under the name `$`. `count` hears of the bytes, and may throw. */
  whole(value: SourceValue, count: (bytes: number) => void): Steps<Pairs>;
}

export type SearchLog = Record<"info" | "warn", (facts: object, text: string) => void>;

export interface SearchSurroundings extends StepSurroundings {
  readonly storage: Storage;
  readonly log: SearchLog;
  /** Without it, builds never give way to clients. */
  readonly pacer?: Pacer | undefined;
  readonly documentsOf: (reader: Reader, definition: Definition) => DocumentSource;
  /** `minFreeDiskBytes` may change at any time. */
  readonly settings: { readonly minFreeDiskBytes: number };
}

/** The value of a key that the index has named. A query reads the view of its index, so only a damaged index names an absent key. */
export function indexedValue(value: SourceValue | undefined): SourceValue {
  if (value === undefined) throw damage("the index names a key that does not exist");
  return value;
}
