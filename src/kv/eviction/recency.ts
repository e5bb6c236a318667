// When keys were last read, without storing the keys. All groups of a node share one table.
//
// A key writes the time into two slots, and the older one counts. So it seems too young only if others have overwritten both.
import { keyHashOfString } from "../../base/index";
import type { ByteString } from "../../base/index";

const SLOTS_A_KEY = 8;
const MIN_SLOTS = 2 ** 14;
/** 64 MiB. Beyond about five million keys, the oldest ones can no longer be told apart. */
const MAX_SLOTS = 2 ** 24;
/** Differences of 32 bits then reach 99 days. */
const TICK_MS = 4;

function secondHash(hash: number): number {
  return Math.imul(hash, 0x9e3779b1) >>> 8;
}

export class Recency {
  /** 0 means never. */
  private ticks = new Int32Array(MIN_SLOTS);

  /** Never shrinks. */
  makeRoom(keys: number): void {
    const { ticks } = this;
    if (ticks.length >= Math.min(MAX_SLOTS, keys * SLOTS_A_KEY)) return;
    this.ticks = new Int32Array(2 * ticks.length);
    this.ticks.set(ticks);
    this.ticks.set(ticks, ticks.length);
  }

  touch(database: number, userKey: ByteString, nowMs: number): void {
    const { ticks } = this;
    const hash = keyHashOfString(userKey) ^ database;
    const mask = ticks.length - 1;
    ticks[hash & mask] = ticks[secondHash(hash) & mask] = nowMs / TICK_MS;
  }

  /** 0 if the key was never read. */
  lastReadMs(database: number, userKey: ByteString, nowMs: number): number {
    const hash = keyHashOfString(userKey) ^ database;
    return Math.min(this.timeOf(hash, nowMs), this.timeOf(secondHash(hash), nowMs));
  }

  private timeOf(hash: number, nowMs: number): number {
    const tick = this.ticks[hash & (this.ticks.length - 1)]!;
    const now = Math.floor(nowMs / TICK_MS);
    return tick === 0 ? 0 : (now - Math.abs((now - tick) | 0)) * TICK_MS;
  }
}
