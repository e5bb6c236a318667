// A scan over any number of groups. It reads one page after another, all at the same time.
//
// Without a timestamp, it first reads one page of current values. Most scans end there. Any other scan drops that page, takes a
// time from the groups' clocks, and begins again. A standby always takes a time: its rows can be ahead of that, so a long scan
// would lack keys that a short one has shown.
import type { Call } from "./call";
import { MAX_SCAN_BYTES } from "./limits";
import type { OrderedOperations } from "./operations/all-operations";
import { MAX_PAGE_HEADS } from "./operations/scan-page";
import type { Entry, PageOutput } from "./operations/scan-page";
import { firstPart, isEmpty, restAfter } from "./ranges";
import type { KeyRange } from "./ranges";
import { READ_REFUSALS, SCAN_TOO_LARGE } from "./refusals";
import { latestClock } from "./snapshots";
import type { ClockSurroundings } from "./snapshots";
import { ZERO_TIME, timestampOf } from "./timestamps";
import type { Timestamp } from "./timestamps";

export interface ScanRequest extends KeyRange {
  readonly limit: number;
  /** Absent or 0 reads the current values. */
  readonly at?: bigint;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  /** If not 0, the keys of all other groups are left out. */
  readonly group?: number;
  /** Asked before the scan keeps more bytes. If it says no, the scan ends as `overloaded`. */
  readonly mayKeep?: (bytes: number) => boolean;
}

export interface ScanSurroundings extends ClockSurroundings {
  readonly operations: OrderedOperations;
}

/** The first page examines this many heads beyond the limit, because some keys may be deleted. */
const SPARE_HEADS = 4;

export class Scan {
  private readonly entries: Entry[] = [];
  private bytes = 0;
  private spareHeads = SPARE_HEADS;
  private at: Timestamp;
  private readonly reverse: boolean;

  constructor(
    private readonly surroundings: ScanSurroundings,
    private readonly request: ScanRequest,
    private readonly call: Call<readonly Entry[]>,
  ) {
    this.at = timestampOf(request.at ?? 0n);
    this.reverse = request.reverse === true;
  }

  begin(): void {
    const { request } = this;
    const range = request.limit === 0 || isEmpty(request) ? undefined : this.wantedPart(request);
    if (range === undefined) this.call.answer([]);
    else if (this.at === ZERO_TIME && this.surroundings.placement?.standby !== undefined) this.beginAtTime();
    else this.read(range);
  }

  private beginAtTime(): void {
    latestClock(this.call, this.surroundings, (time) => {
      this.at = time;
      this.begin();
    });
  }

  /** Skips the leading keys of groups that the client has not asked for. */
  private wantedPart(range: KeyRange): KeyRange | undefined {
    const { group = 0 } = this.request;
    let rest: KeyRange | undefined = range;
    while (group !== 0 && rest !== undefined) {
      const part = firstPart(this.surroundings.routes(), rest, this.reverse);
      if (part.group === group) break;
      rest = restAfter(rest, part, this.reverse);
    }
    return rest;
  }

  private read({ start, end }: KeyRange): void {
    const { request, at, reverse } = this;
    const limit = request.limit - this.entries.length;
    const heads = Math.min(limit + this.spareHeads, MAX_PAGE_HEADS);
    const isClients = (request.at ?? 0n) !== 0n;
    const input = { start, end, at, isClients, reverse, keysOnly: request.keysOnly === true, limit, heads };
    this.call.run(this.surroundings.operations.scanPage, input, (page) => this.take(page, limit));
  }

  private take({ status, entries, rest }: PageOutput, limit: number): void {
    const { call, surroundings } = this;
    if (status !== "read") return call.fail(READ_REFUSALS[status]);
    const next = rest === null || entries.length === limit ? undefined : this.wantedPart(rest);
    if (next !== undefined && this.at === ZERO_TIME) return this.beginAtTime();
    const bytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    this.bytes += bytes;
    if (this.bytes > MAX_SCAN_BYTES) return call.fail(SCAN_TOO_LARGE);
    if (this.request.mayKeep?.(bytes) === false) return call.fail({ kind: "notRun", reason: "overloaded" });
    this.entries.push(...entries);
    if (next === undefined) return call.answer(this.entries);
    this.spareHeads = Math.min(this.spareHeads * 4, MAX_PAGE_HEADS);
    call.pause(surroundings.scheduler, () => this.read(next));
  }
}
