// The place of an archive's bytes: a folder, or a prefix in an S3 bucket.

/** Names are relative paths with slashes. All methods reject with the errors of the file system or of the S3 client. */
export interface ObjectStore {
  /** The object appears whole or not at all. It is durable when this resolves. `bytes` is its approximate size. */
  put(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>, bytes: number): Promise<void>;
  /** undefined if there is no such object. */
  get(name: string): Promise<AsyncIterable<Buffer> | undefined>;
  /** The names in a folder that follow `after`, in rising order. They do not include the folder. */
  list(folder: string, after: string): AsyncIterable<string> | Iterable<string>;
  /** Does nothing if there is no such object. */
  delete(name: string): Promise<void>;
  /** Ends all requests. */
  close(): void;
}
