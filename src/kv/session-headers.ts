// Reads and writes the headers of a session, through the held ones if the evaluation uses them (batches/held-headers.ts).
import { textOf } from "../base/index";
import type { ByteString } from "../base/index";
import { Space, changedHeader } from "../storage/index";
import type { ValueHeader } from "../storage/index";
import { HELD_REST_MAX_BYTES } from "./batches/held-headers";
import type { HeldHeader, HeldHeaders } from "./batches/held-headers";
import { HeaderRow } from "./rows/header-row";
import type { ScanLimits, ScanResult } from "./rows/scan";
import { SessionEffects } from "./session-effects";
import type { EffectScope } from "./session-effects";
import { notReady } from "./steps";
import type { NotReady, Steps } from "./steps";

export abstract class SessionHeaders<Scope extends EffectScope> extends SessionEffects<Scope> {
  override header(database: number, userKey: ByteString): ValueHeader | null | NotReady {
    const { heldHeaders } = this;
    if (heldHeaders === undefined) return super.header(database, userKey);
    const held = heldHeaders.find(database, userKey);
    if (held?.header === undefined) return this.readAndHold(heldHeaders, database, userKey, held);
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
    heldHeaders: HeldHeaders,
    database: number,
    userKey: ByteString,
    found: HeldHeader | undefined,
  ): ValueHeader | null | NotReady {
    const row = super.header(database, userKey);
    // An absent key is seldom asked for again. An empty batch may stay open for ever, and would keep the memory.
    if (row === null || row === notReady || !this.holdsFurtherHeaders || this.batch.isEmpty) return row;
    if (restBytesOf(row) > HELD_REST_MAX_BYTES) return row;
    const held = found ?? heldHeaders.add(database, userKey);
    if (held === undefined) return row;
    const header = lasting(row);
    heldHeaders.keep(held, header, this.observedSequence);
    return header;
  }

  override headerOf(
    database: number,
    source: Buffer,
    start: number,
    end: number,
  ): HeaderRow | null | NotReady {
    if (this.heldHeaders !== undefined) this.releaseHeader(database, textOf(source, start, end));
    return super.headerOf(database, source, start, end);
  }

  override isHeaderReady(database: number, userKey: ByteString): boolean {
    return (
      this.heldHeaders?.find(database, userKey)?.header !== undefined ||
      super.isHeaderReady(database, userKey)
    );
  }

  override scan(from: ByteString, to: ByteString, limits: ScanLimits): ScanResult | NotReady {
    this.beforeRows(from);
    return super.scan(from, to, limits);
  }

  override countKeys(logical: number, which: "live" | "lasting"): Steps<number> {
    this.releaseHeaders();
    return super.countKeys(logical, which);
  }

  /** null deletes the header. */
  protected writeHeader(database: number, userKey: ByteString, header: ValueHeader | null): void {
    const { batch, heldHeaders } = this;
    this.captured?.header(database, userKey, header);
    if (heldHeaders !== undefined) {
      const mayHold =
        this.holdsFurtherHeaders && (header === null || restBytesOf(header) <= HELD_REST_MAX_BYTES);
      const held =
        heldHeaders.find(database, userKey) ?? (mayHold ? heldHeaders.add(database, userKey) : undefined);
      if (held !== undefined && mayHold)
        return heldHeaders.change(held, header && lasting(header), batch.sequence);
      if (held !== undefined) heldHeaders.release(held, batch);
    }
    if (header === null) batch.deleteHeader(database, userKey);
    else batch.putHeader(database, userKey, header);
  }

  /** Call this before the header is read or written as bytes. */
  protected releaseHeader(database: number, userKey: ByteString): void {
    const held = this.heldHeaders?.find(database, userKey);
    if (held !== undefined) this.heldHeaders?.release(held, this.batch);
  }

  /** Call this before rows are used by their logical keys, of which this is one. */
  protected beforeRows(key: ByteString): void {
    if (this.heldHeaders !== undefined && key.charCodeAt(0) === Space.header) this.releaseHeaders();
  }
}

function restBytesOf(header: ValueHeader): number {
  return header instanceof HeaderRow ? header.restEnd - header.restStart : header.rest.length;
}

/** The record of a row may be reused after this turn. */
function lasting(header: ValueHeader): ValueHeader {
  return header instanceof HeaderRow ? changedHeader(header, {}) : header;
}
