// Reads and writes the headers and tree nodes of a session, through the held ones if the evaluation uses them (batches/held-changes.ts).
import { textOf } from "../base/index";
import type { ByteString } from "../base/index";
import { Space, ValueType, changedHeader, nodeKey } from "../storage/index";
import type { ValueHeader } from "../storage/index";
import { HELD_REST_MAX_BYTES } from "./batches/held-changes";
import type { HeldHeader } from "./batches/held-changes";
import { HeaderRow } from "./rows/header-row";
import type { ScanLimits, ScanResult } from "./rows/scan";
import { SessionEffects } from "./session-effects";
import type { EffectScope } from "./session-effects";
import { notReady } from "./steps";
import type { NotReady, Steps } from "./steps";
import { overlaps } from "./values/run-table";

export abstract class SessionHeld<Scope extends EffectScope> extends SessionEffects<Scope> {
  /** Watches hear of every change of a held header. So one that they must not hear of is not held. */
  private isWatched = true;

  override header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    const held = this.held?.find(database, userKey);
    if (held?.header === undefined)
      return this.holding === "all"
        ? this.readAndHold(database, userKey, held)
        : super.header(database, userKey);
    const { header } = held;
    this.overlay.cache.statistics.hitsTotal++;
    this.observe(held.sequence);
    if (header === null) return null;
    if (header.expiryMs !== 0 && header.expiryMs <= this.nowMs)
      return this.meetExpired(database, userKey, header);
    if (this.scope.usage.records(this.nowMs)) this.use(database, held.keyHash, false);
    return header;
  }

  private readAndHold(
    database: number,
    userKey: ByteString,
    found: HeldHeader | undefined,
  ): ValueHeader | null | NotReady {
    const row = super.header(database, userKey);
    // An absent key is seldom asked for again. An empty batch may stay open for ever, and would keep the memory.
    if (row === null || row === notReady || this.batch.isEmpty) return row;
    if (restBytesOf(row) > HELD_REST_MAX_BYTES) return row;
    const changes = this.beginHolding();
    const held = found ?? changes.add(database, userKey);
    if (held === undefined) return row;
    const header = lasting(row);
    changes.keep(held, header, this.observedSequence);
    return header;
  }

  override headerOf(
    database: number,
    source: Buffer,
    start: number,
    end: number,
  ): HeaderRow | null | NotReady {
    if (this.held !== undefined) this.releaseHeader(database, textOf(source, start, end));
    return super.headerOf(database, source, start, end);
  }

  /** Whether the header of the user key [start, end) of `source` is best changed as bytes, with `headerOf` and `putSpliced`. */
  maySplice(database: number, source: Buffer, start: number, end: number): boolean {
    return (
      this.holding !== "all" && this.held?.find(database, textOf(source, start, end))?.header === undefined
    );
  }

  override isHeaderReady(database: number, userKey: ByteString): boolean {
    return this.held?.find(database, userKey)?.header !== undefined || super.isHeaderReady(database, userKey);
  }

  getNode(prefix: ByteString, number: number): ByteString | null | NotReady {
    const { overlay } = this;
    let value = this.held?.node(prefix, number);
    if (value === undefined) {
      const node = overlay.cache.nodes.find(overlay, prefix, number);
      if (node === undefined || (this.committed && node.sequence > overlay.committedSequence))
        return this.get(nodeKey(prefix, number));
      this.observe(node.sequence);
      ({ value } = node);
    } else this.observe(this.batch.sequence);
    this.bytesRead += value?.length ?? 0;
    return value;
  }

  override scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    this.beforeRange(from, to);
    return super.scan(from, to, limits);
  }

  override countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    this.releaseAll();
    return super.countKeys(logical, which);
  }

  /** Runs `write`. Its changes do not fail a transaction that watches the key. */
  withoutWatches(write: () => void): void {
    const { isWatched } = this;
    this.isWatched = false;
    try {
      this.batch.withoutWatches(write);
    } finally {
      this.isWatched = isWatched;
    }
  }

  /** null deletes the header. */
  protected writeHeader(database: number, userKey: ByteString, header: ValueHeader | null): void {
    const { batch, holding } = this;
    this.captured?.header(database, userKey, header);
    let held = this.held?.find(database, userKey);
    const isWanted =
      holding === "all" || held !== undefined || (header !== null && header.type !== ValueType.string);
    if (
      holding !== "nothing" &&
      isWanted &&
      this.isWatched &&
      (header === null || restBytesOf(header) <= HELD_REST_MAX_BYTES)
    ) {
      const changes = this.beginHolding();
      held ??= changes.add(database, userKey);
      if (held !== undefined) return changes.change(held, header && lasting(header));
    }
    if (held !== undefined) this.held?.release(held);
    if (header === null) batch.deleteHeader(database, userKey);
    else batch.putHeader(database, userKey, header);
  }

  /** Call this before the header is read or written as bytes. */
  protected releaseHeader(database: number, userKey: ByteString): void {
    const held = this.held?.find(database, userKey);
    if (held !== undefined) this.held?.release(held);
  }

  /** Call this before a row is written by its logical key. Commands that hold anything write the nodes of a live tree only by `putNode`. */
  protected beforeRow(key: ByteString): void {
    const space = key.charCodeAt(0);
    if (space === Space.header) this.releaseAll();
    else if (space === Space.element && this.holding === "nothing") this.overlay.cache.nodes.forget(key);
  }

  /** Call this before the rows in [lower, upper) are read or deleted. */
  protected beforeRange(lower: ByteString, upper: ByteString): void {
    if (lower.charCodeAt(0) === Space.header) this.releaseAll();
    else this.held?.releaseNodes((prefix) => overlaps(prefix, lower, upper));
  }
}

function restBytesOf(header: ValueHeader): number {
  return header instanceof HeaderRow ? header.restEnd - header.restStart : header.rest.length;
}

/** The record of a row may be reused after this turn. */
function lasting(header: ValueHeader): ValueHeader {
  return header instanceof HeaderRow ? changedHeader(header, {}) : header;
}
