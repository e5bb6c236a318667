// The control plane's rows. It reads them as this node has applied them, and may wait for the disk.
import { StoredFormat, assert, prefixEnd } from "../../base/primitives/index";
import type { ByteString, Layout } from "../../base/primitives/index";
import type { Evaluator } from "../../database/kv/index";
import { FIRST_GROUP } from "../../database/routing/index";
import { notInMemory } from "../../storage/engine/index";
import type { ScanPage, ScanRequest, Storage } from "../../storage/engine/index";

const PAGE = { maxRows: 1000, maxBytes: 16 * 1024 * 1024 } as const;

/** A row of which a group has one. */
export class GroupRow<T> extends StoredFormat<T> {
  constructor(
    readonly key: ByteString,
    layout: Layout<T>,
    subject: string,
  ) {
    super(layout, subject);
  }

  /** Throws BasaltError CORRUPT_ROW. */
  read(storage: Pick<Storage, "get">, group = FIRST_GROUP): T | undefined {
    const row = storage.get(group, this.key, "anywhere");
    return typeof row === "string" ? this.decode(row) : undefined;
  }

  /** Resolves with true when the row is committed, or with false if this node cannot write it now, or has lost its leadership. undefined deletes it. */
  write(evaluator: Evaluator, value: T | undefined): Promise<boolean> {
    return new Promise((resolve) => {
      evaluator.whenFree(() => {
        if (!evaluator.available || evaluator.congested) return resolve(false);
        const session = evaluator.beginLatest();
        if (value === undefined) session.delete(this.key);
        else session.put(this.key, this.encode(value));
        const sequence = evaluator.finish();
        if (sequence <= 0) return resolve(false);
        evaluator.waitFor(sequence, { released: () => resolve(true), lost: () => resolve(false) });
      });
    });
  }
}

/** The rows of a group whose keys begin with `prefix`. */
export function* rowsBelow(
  storage: Pick<Storage, "scan">,
  prefix: ByteString,
  group: number = FIRST_GROUP,
): Generator<[ByteString, ByteString]> {
  const upper = prefixEnd(prefix)!;
  for (let lower: ByteString | undefined = prefix; lower !== undefined;) {
    const page = storage.scan(group, { lower, upper, ...PAGE }, "anywhere");
    assert(page !== notInMemory, "a read that may block is answered");
    for (const [at, key] of page.keys.entries()) yield [key, page.values[at]!];
    lower = page.done ? undefined : `${page.keys.at(-1)!}\0`;
  }
}

/** The pages of a range. `scan` reads the one that begins at a key. */
export async function* pagesFrom(
  lower: ByteString,
  scan: (from: ByteString) => Promise<ScanPage>,
): AsyncGenerator<ScanPage> {
  for (let from: ByteString | undefined = lower; from !== undefined;) {
    const page: ScanPage = await scan(from);
    from = page.done ? undefined : `${page.keys.at(-1)!}\0`;
    yield page;
  }
}

export function storedPages(
  storage: Pick<Storage, "loadScan">,
  group: number,
  request: ScanRequest,
): AsyncGenerator<ScanPage> {
  return pagesFrom(
    request.lower,
    (lower) => new Promise((resolve) => storage.loadScan(group, { ...request, lower }, resolve)),
  );
}
