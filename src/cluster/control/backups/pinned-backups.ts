// The views that this node keeps for backups, and the files that it makes of them. A view outlives the leadership in which it was pinned.
import { prefixEnd } from "../../../base/primitives/index";
import { notReady } from "../../../database/kv/index";
import type { PinnedView } from "../../../database/kv/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { KeySet } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import { pagesFrom } from "../group-rows";
import { chunkOfRows } from "../moves/chunk";
import { pagesOf } from "../moves/key-rows";
import type { RowSource, Rows } from "../moves/key-rows";
import type { RequestOf } from "../moves/move-messages";
import type { MoveScope } from "../moves/move-scope";
import type { Pinned } from "./backup-calls";
import { ROWS_OF_EVERY_GROUP, ROWS_OF_FIRST_GROUP, TABLE_ROWS, frameOf } from "./backup-rows";

/** Stands for the rows that belong to no key. They are in the view of group 1. */
export const SHARED_FILE = 0;
/** A view keeps deleted rows on the disk. So the views of a backup that nobody reads are released. */
const IDLE_MS = 60_000;
const PAGE = { maxRows: 2000, maxBytes: 256 * 1024 } as const;
const PIECE_BYTES = 1024 * 1024;
/** Reading and sending a page take this many times as long as encoding it. */
const WORK_PER_ENCODING = 3;

interface BackupFile {
  readonly pages: AsyncIterator<Rows>;
  /** The bytes that were read so far, and those that follow them. */
  offset: number;
  ready: Buffer;
}

interface Backup {
  readonly views: PinnedView[];
  /** By their group. */
  readonly files: Map<number, BackupFile>;
  cancelTimeout: () => void;
}

export class PinnedBackups {
  private readonly backups = new Map<string, Backup>();

  constructor(private readonly options: Needs<"self" | "scheduler" | "clock" | "pacer">) {}

  async pin(
    { tenure, state, group }: MoveScope,
    { backup, keys: routed }: RequestOf<"pin">,
  ): Promise<Pinned> {
    const { evaluator } = tenure;
    // No key can change, so the entry that logs the time comes after all writes.
    const facts = await tenure.evaluate((session) => {
      const found = state.factsOf(session, group, evaluator.ownership.row?.owned ?? routed);
      if (found !== notReady) session.fixTime();
      return found;
    });
    await tenure.wait((resume) => void evaluator.views.whenApplied(evaluator.committedIndex, resume));
    const view = evaluator.views.pinApplied();
    const keys = view.readOwnership()?.owned ?? routed;
    this.keep(backup, group, view, keys);
    return { node: this.options.self, keys, clock: evaluator.hlc.read(), facts };
  }

  /** The next bytes of a file; none at its end. undefined if this node has no such file, or if `offset` is not its next byte. */
  async read(id: string, group: number, offset: number): Promise<Buffer | undefined> {
    const backup = this.backups.get(id);
    const file = backup?.files.get(group);
    if (backup === undefined || file?.offset !== offset) return undefined;
    this.renew(id, backup);
    // A second reader is refused meanwhile.
    file.offset = -1;
    while (file.ready.length === 0) {
      const page = await file.pages.next();
      if (this.backups.get(id) !== backup) return undefined;
      if (page.done === true) break;
      if (page.value.keys.length > 0) file.ready = await this.encode(page.value);
    }
    const piece = file.ready.subarray(0, PIECE_BYTES);
    file.ready = file.ready.subarray(PIECE_BYTES);
    file.offset = offset + piece.length;
    return piece;
  }

  release(id: string): void {
    const backup = this.backups.get(id);
    this.backups.delete(id);
    backup?.cancelTimeout();
    for (const view of backup?.views ?? []) view.release();
  }

  /** From now on, this object leaves the storage alone. Closing it releases the views. */
  stop(): void {
    for (const { cancelTimeout } of this.backups.values()) cancelTimeout();
    this.backups.clear();
  }

  /** Then it gives way to clients. */
  private async encode(page: Rows): Promise<Buffer> {
    const { clock, pacer, scheduler } = this.options;
    const beganMs = clock.monotonicMs();
    const frame = frameOf(chunkOfRows(page));
    const restMs = pacer.restMs(WORK_PER_ENCODING * (clock.monotonicMs() - beganMs));
    if (restMs > 0) await new Promise<void>((resume) => scheduler.after(restMs, resume));
    return frame;
  }

  private keep(id: string, group: number, view: PinnedView, keys: KeySet): void {
    const backup: Backup = this.backups.get(id) ?? {
      views: [],
      files: new Map(),
      cancelTimeout: () => undefined,
    };
    // A repeated request may arrive after the cut. Its view would have later writes than those of the other groups.
    if (backup.files.has(group)) return view.release();
    this.backups.set(id, backup);
    this.renew(id, backup);
    backup.views.push(view);
    const source: RowSource = {
      databases: view.databases,
      scan: (...range) =>
        new Promise((resolve) => {
          if (this.backups.get(id) === backup) view.scan(...range, resolve);
          else resolve({ keys: [], values: [], done: true });
        }),
    };
    const add = (file: number, pages: AsyncIterator<Rows>): unknown =>
      backup.files.set(file, { pages, offset: 0, ready: Buffer.alloc(0) });
    add(group, pagesOf(keys, source, PAGE));
    if (group === FIRST_GROUP) add(SHARED_FILE, sharedPages(source));
  }

  private renew(id: string, backup: Backup): void {
    backup.cancelTimeout();
    backup.cancelTimeout = this.options.scheduler.after(IDLE_MS, () => this.release(id));
  }
}

async function* sharedPages(source: RowSource): AsyncGenerator<Rows> {
  for (const prefix of [...ROWS_OF_EVERY_GROUP, ...ROWS_OF_FIRST_GROUP, TABLE_ROWS])
    yield* pagesFrom(prefix, (from) => source.scan(from, prefixEnd(prefix)!, PAGE));
}
