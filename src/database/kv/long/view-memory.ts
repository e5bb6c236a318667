// Lets a pinned view use the leader's hot rows and runs, as far as they have not changed since its snapshot was taken.
//
// Example: the snapshot shows batch 7. The newest row of a leaf in memory is from batch 5, so the snapshot has the same row. Another
// leaf has changed in batch 9, and is read from the snapshot.
import type { ByteString } from "../../../base/primitives/index";
import { Space } from "../../../storage/engine/index";
import type { Overlay } from "../rows/overlay";
import { WHOLE_GAP } from "../values/run";
import type { Gap, NamedRows, Run } from "../values/run";
import { findRun, keepRuns } from "../values/runs";
import type { RunView, Wanted } from "../values/runs";
import type { Page } from "../steps";

const KEPT_MAX_BYTES = 4096;

export class ViewMemory implements RunView {
  readonly kind = "pinned";
  readonly shown: number;
  readonly mayShow: number;
  private readonly leaderships: number;

  /** The snapshot is taken in the same turn. */
  constructor(private readonly overlay: Overlay) {
    this.shown = overlay.appliedSequence;
    this.mayShow = overlay.committedSequence;
    this.leaderships = overlay.leadershipsTotal;
  }

  /** A reply from a snapshot waits for no batch. */
  observe(): void {}

  /** After a loss of leadership, storage changes without the cache. */
  private get isValid(): boolean {
    return this.overlay.leadershipsTotal === this.leaderships;
  }

  /** The value of an element, or null if it does not exist. Undefined: ask the snapshot. */
  element(key: ByteString): ByteString | null | undefined {
    const { overlay, shown } = this;
    if (!this.isValid || key.charCodeAt(0) !== Space.element) return undefined;
    const row = overlay.element(key, false);
    // A row from storage may be as new as the last one that was forgotten.
    if (row === undefined || (row.sequence || overlay.cache.forgottenSequence) > shown) return undefined;
    return overlay.valueOf(row);
  }

  /** The same for a row of a counted tree. */
  node(prefix: ByteString, number: number): ByteString | undefined {
    const { overlay } = this;
    const node = this.isValid ? overlay.cache.nodes.find(overlay, prefix, number) : undefined;
    return node !== undefined && node.sequence <= this.shown ? node.value : undefined;
  }

  /** Keeps a row of the snapshot for later reads, unless that would push another one out. */
  keepElement(key: ByteString, value: ByteString): void {
    const { overlay } = this;
    if (!this.isValid || key.charCodeAt(0) !== Space.element || value.length > KEPT_MAX_BYTES) return;
    const { cache } = overlay;
    if (!cache.hasRoom || cache.bytes >= cache.allowedBytes || overlay.knows(key)) return;
    if (cache.forgottenSequence <= this.shown) cache.elements.keep(key, value);
  }

  findRun(rows: NamedRows, from: ByteString): Run | Gap {
    return this.isValid ? findRun(this.overlay, this, rows, from) : WHOLE_GAP;
  }

  keepRuns(wanted: Wanted, page: Page): void {
    keepRuns(this.overlay, this, wanted, page);
  }
}
