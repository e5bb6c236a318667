// The place of an archive's bytes: a folder, or a prefix in an S3 bucket.

/** The bytes of a small object. `version` changes whenever they do. */
export interface Versioned {
  readonly bytes: Buffer;
  readonly version: string;
}

export interface Listed {
  readonly name: string;
  /** It is in a storage class from which it cannot be read until somebody restores it. */
  readonly isCold: boolean;
}

/** Names are relative paths with slashes. All methods reject with the errors of the file system or of the S3 client. */
export interface ObjectStore {
  /** Sentences about the safeguards that the store has refused so far. */
  readonly warnings?: readonly string[];
  /** Rises while a store that takes its content at once is still sending it. */
  readonly sentBytes?: number;
  /** The object appears whole or not at all. It is durable when this resolves. `bytes` is its approximate size. */
  put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>, bytes: number): Promise<void>;
  /** undefined if there is no such object. */
  get(name: string): Promise<AsyncIterable<Buffer> | undefined>;
  /** The same for an object that `replace` writes. */
  getVersioned(name: string): Promise<Versioned | undefined>;
  /**
   * Like `put`, but only if the object has this version, or does not exist for undefined. Resolves with false otherwise. A repeated request
   * can also give false although its first try has succeeded.
   */
  replace(name: string, bytes: Buffer, version: string | undefined): Promise<boolean>;
  /** The names in a folder that follow `after`, in rising order. They do not include the folder. */
  list(folder: string, after: string): AsyncIterable<string> | Iterable<string>;
  /** All objects in the folders of the top level whose names begin with `prefix`, at any depth. Those of one folder come in rising order. */
  listTree(prefix: string): AsyncIterable<Listed>;
  /** Does nothing if there is no such object. */
  delete(name: string): Promise<void>;
  /** For a place without an archive: whether it is still the place that was written to at `ms`, and has lost its files. */
  wasEmptiedSince(ms: number): Promise<boolean>;
  /** Ends all requests. */
  close(): void;
}

/** The warning about a store on which `replace` is an ordinary write. */
export function withoutConditions(headers: readonly string[]): string {
  return `This store ignores ${headers.toSorted().reverse().join(" and ")}. So it cannot stop two clusters, or two copies of one, from writing at the same moment.`;
}
