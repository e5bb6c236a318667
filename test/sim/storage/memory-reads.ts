// The reads of the in-memory twin. Short ones answer at once, from an image of the applied rows. Long ones are loads: each
// reads and answers when the driver lets it make progress.
import { assert } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { u32String } from "../../../src/storage/engine/keys";
import { checkRange, checkRowKey } from "../../../src/storage/engine/row-limits";
import type { ExpiringPage, ExpiringRequest, RowCount, Tally } from "../../../src/storage/engine/tallies";
import { LOADED_VALUE_MAX_BYTES } from "../../../src/storage/engine/row-keys";
import type { RowKeys, ValueReceiver } from "../../../src/storage/engine/row-keys";
import { ABSENT_LENGTH, NOT_IN_MEMORY_LENGTH, notInMemory } from "../../../src/storage/engine/types";
import type {
  CountRequest,
  Garbage,
  GarbageRequest,
  NotInMemory,
  ReadTier,
  ScanPage,
  ScanRequest,
  SlotSample,
  SlotSampleRequest,
  Snapshot,
} from "../../../src/storage/engine/types";
import type { MemoryDriver } from "./memory-driver";
import type { RowImage } from "./ordered-map";
import { PendingLoads } from "./pending-loads";
import { GROUP_PREFIX_BYTES, sampleHeaders, scanRows, searchGarbage } from "./row-reads";
import { countShownRows, expiringRows, talliesOf } from "./row-tallies";

class PinnedImage implements Snapshot {
  isReleased = false;

  constructor(
    readonly id: number,
    readonly owner: MemoryReads,
    readonly image: RowImage,
    private readonly onRelease: () => void,
  ) {}

  release(): void {
    assert(!this.isReleased, "a snapshot is released once");
    this.isReleased = true;
    this.onRelease();
  }
}

export abstract class MemoryReads {
  protected readonly loads = new PendingLoads();
  private lastSnapshotId = 0;
  protected pinnedSnapshots = 0;
  protected loadsTotal = 0;

  constructor(protected readonly driver: MemoryDriver) {}

  /** The applied rows of all groups at present. */
  protected abstract get image(): RowImage;
  /** The listener was told that the storage has failed. Loads are not answered any more. */
  abstract get hasFailed(): boolean;
  protected abstract checkUsable(): void;

  get(group: number, key: ByteString, tier: ReadTier): ByteString | null | NotInMemory {
    this.checkUsable();
    checkRowKey(key);
    if (!this.mayRead(group, key, tier)) return notInMemory;
    return this.image.get(u32String(group) + key) ?? null;
  }

  measureGroup(group: number, done: (bytes: number) => void): void {
    const measure = (image: RowImage): number => {
      let bytes = 0;
      image.walk(u32String(group), u32String(group) + "\xff", false, (key, value) => {
        bytes += key.length + value.length;
        return true;
      });
      return bytes;
    };
    this.load(undefined, measure, done);
  }

  getBehind(group: number, buffer: Buffer, keyStart: number, keyEnd: number, tier: ReadTier): number {
    const value = this.get(group, buffer.toString("latin1", keyStart, keyEnd), tier);
    // As in the addon, which puts the group there.
    buffer.writeUInt32BE(group, keyStart - GROUP_PREFIX_BYTES);
    if (value === notInMemory) return NOT_IN_MEMORY_LENGTH;
    if (value === null) return ABSENT_LENGTH;
    if (keyEnd + value.length <= buffer.length) buffer.write(value, keyEnd, "latin1");
    return value.length;
  }

  scan(group: number, request: ScanRequest, tier: ReadTier): ScanPage | NotInMemory {
    this.checkUsable();
    const image = this.imageOf(request.snapshot);
    checkRange(request.lower, request.upper);
    if (!this.mayRead(group, request.lower, tier)) return notInMemory;
    return scanRows(image, u32String(group), request);
  }

  pinSnapshot(): Snapshot {
    this.checkUsable();
    this.pinnedSnapshots++;
    return new PinnedImage(++this.lastSnapshotId, this, this.image, () => this.pinnedSnapshots--);
  }

  loadMany(
    group: number,
    keys: readonly ByteString[],
    done: (values: (ByteString | null)[]) => void,
    snapshot?: Snapshot,
  ): void {
    const prefix = u32String(group);
    keys.forEach(checkRowKey);
    const wanted = keys.map((key) => prefix + key);
    this.load(snapshot, (image) => wanted.map((key) => image.get(key) ?? null), done);
  }

  loadBytes(group: number, keys: RowKeys, each: ValueReceiver, done: () => void): void {
    const texts = Array.from({ length: keys.count }, (_, index) => keys.text(index));
    this.loadMany(group, texts, (values) => {
      values.forEach((value, index) => {
        if (value !== null && value.length > LOADED_VALUE_MAX_BYTES) return;
        const bytes = Buffer.from(` ${value ?? ""} `, "latin1");
        each(index, bytes, value === null ? -1 : 1, value === null ? -1 : bytes.length - 1);
        // The addon uses its buffer again.
        bytes.fill(0);
      });
      done();
    });
  }

  loadScan(group: number, request: ScanRequest, done: (page: ScanPage) => void): void {
    this.load(
      request.snapshot,
      (image) => wantedRows(scanRows(image, u32String(group), request), request),
      done,
    );
  }

  readTallies(group: number, space: number): Tally[] {
    this.checkUsable();
    return talliesOf(this.image, u32String(group), space);
  }

  findExpiring(group: number, request: ExpiringRequest, done: (page: ExpiringPage) => void): void {
    this.load(undefined, (image) => expiringRows(image, u32String(group), request), done);
  }

  countRows(group: number, request: CountRequest, done: (count: RowCount) => void): () => void {
    return this.load(request.snapshot, (image) => countShownRows(image, u32String(group), request), done);
  }

  sampleSlots(group: number, request: SlotSampleRequest, done: (samples: SlotSample[]) => void): void {
    this.load(request.snapshot, (image) => sampleHeaders(image, u32String(group), request), done);
  }

  findGarbage(group: number, request: GarbageRequest, done: (garbage: Garbage) => void): void {
    this.load(undefined, (image) => searchGarbage(image, u32String(group), request), done);
  }

  private mayRead(group: number, key: ByteString, tier: ReadTier): boolean {
    return tier === "anywhere" || (this.driver.isInMemory?.(group, key) ?? true);
  }

  private imageOf(snapshot: Snapshot | undefined): RowImage {
    if (!snapshot) return this.image;
    assert(
      snapshot instanceof PinnedImage && snapshot.owner === this,
      "a snapshot is read only from the storage that pinned it",
    );
    assert(!snapshot.isReleased, "a snapshot is not read after its release");
    return snapshot.image;
  }

  protected load<T>(
    snapshot: Snapshot | undefined,
    read: (image: RowImage) => T,
    done: (answer: T) => void,
  ): () => void {
    // A load after a failure is never answered, like one that was running when the disk failed.
    if (this.hasFailed) return () => undefined;
    this.checkUsable();
    // A load keeps the image of its snapshot, even if the snapshot is released in the meantime.
    const pinned = snapshot && this.imageOf(snapshot);
    this.loadsTotal++;
    let cancelled = false;
    this.loads.add(() => {
      if (cancelled) return () => undefined;
      const answer = read(pinned ?? this.image);
      return () => {
        if (!cancelled) done(answer);
      };
    });
    this.driver.onPending?.();
    return () => {
      cancelled = true;
    };
  }
}

function wantedRows({ keys, values, done }: ScanPage, { wants }: ScanRequest): ScanPage {
  const isKept = (_: ByteString, at: number): boolean =>
    wants === undefined ||
    at === keys.length - 1 ||
    wants(Buffer.from(` ${keys[at]}${values[at]}`, "latin1"), 1, 1 + keys[at]!.length);
  return { keys: keys.filter(isKept), values: values.filter(isKept), done };
}
