// A native storage with one group, as tests use it. Entries are submitted, synced and applied in order, and each
// completion is a promise. The directories are temporary. This file is shared by tests and holds no test.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import { LogBatch, Space, notInMemory, openNativeStorage } from "../../../../../src/storage/engine/index";
import type {
  NativeStorageOptions,
  ScanPage,
  ScanRequest,
  StorageListener,
} from "../../../../../src/storage/engine/index";
import type { NativeStorage } from "../../../../../src/storage/engine/native/native-storage";
import { payloadOf } from "../log-builder";
import type { TestOperation } from "../log-builder";

export const GROUP = 5;
export const TEST_ADDON = join(__dirname, "../../../../../../native/build/Release/basalt_test.node");

/** The key of a header row. */
export const row = (name: string): ByteString => String.fromCharCode(Space.header) + name;

export const ALL_HEADERS = {
  lower: row(""),
  upper: String.fromCharCode(Space.header + 1),
  maxRows: 1000,
  maxBytes: 1e6,
};

export class TemporaryDirectory {
  readonly path = mkdtempSync(join(tmpdir(), "basalt-native-"));

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

interface Waiter {
  readonly holds: () => boolean;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class NativeNode implements StorageListener {
  readonly storage: NativeStorage;
  readonly batch = new LogBatch();
  nextIndex: number;
  term = 1;
  hlcMs: number;
  syncedTicket = 0;
  appliedIndex: number;
  persistedIndex: number;
  failure: Error | undefined;
  private readonly waiters: Waiter[] = [];

  constructor(options: NativeStorageOptions) {
    this.storage = openNativeStorage(options);
    const applied = this.storage.readApplied(GROUP);
    this.nextIndex = this.storage.readLogState(GROUP).lastIndex + 1;
    this.hlcMs = applied.hlcMs + 1_000_000;
    this.persistedIndex = applied.index;
    this.appliedIndex = this.persistedIndex;
    this.storage.listen(this);
  }

  logSynced(ticket: number): void {
    this.syncedTicket = ticket;
    this.check();
  }

  applied(_: number, index: number): void {
    this.appliedIndex = index;
    this.check();
  }

  persisted(_: number, index: number): void {
    this.persistedIndex = index;
    this.check();
  }

  failed(error: Error): void {
    this.failure = error;
    this.check();
  }

  /** Resolves when the condition holds. Rejects when the storage fails. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      this.waiters.push({ holds, resolve, reject });
      this.check();
    });
  }

  /** Appends the payload as the next entry and waits until it is synced. */
  async append(payload: Uint8Array): Promise<number> {
    const index = this.nextIndex++;
    this.batch.clear();
    this.batch.append(GROUP, index, this.term, 0, payload);
    const ticket = this.storage.submitLog(this.batch);
    await this.until(() => this.syncedTicket >= ticket);
    return index;
  }

  payload(...operations: TestOperation[]): Buffer {
    return payloadOf(operations, { term: this.term, hlcMs: ++this.hlcMs });
  }

  /** Writes the operations as one entry and waits until it is applied. */
  async write(...operations: TestOperation[]): Promise<void> {
    await this.apply(await this.append(this.payload(...operations)));
  }

  async apply(index: number): Promise<void> {
    this.storage.submitApply(GROUP, index);
    await this.until(() => this.appliedIndex >= index);
  }

  async flush(): Promise<void> {
    const target = this.appliedIndex;
    this.storage.flush();
    await this.until(() => this.persistedIndex >= target);
  }

  get(key: ByteString): ByteString | null {
    const value = this.storage.get(GROUP, key, "anywhere");
    return typeof value === "string" ? value : null;
  }

  /** A page of rows, by default all headers. */
  scan(request: Partial<ScanRequest> = {}): ScanPage {
    const page = this.storage.scan(GROUP, { ...ALL_HEADERS, ...request }, "anywhere");
    assert(page !== notInMemory, "a scan that may block answers");
    return page;
  }

  private check(): void {
    for (const waiter of this.waiters.splice(0)) {
      if (waiter.holds()) waiter.resolve();
      else if (this.failure) waiter.reject(this.failure);
      else this.waiters.push(waiter);
    }
  }
}
