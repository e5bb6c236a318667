// Adds, changes and deletes the samples of a series. These functions write its chunks. The caller then saves its header.
import { loaded } from "../../../../database/kv/index";
import type { Session, Steps } from "../../../../database/kv/index";
import { Pace } from "../pace";
import { chunkOfRow, encodeChunk, positionOf, sliceOf } from "./chunk";
import type { Chunk } from "./chunk";
import { ChunkCursor, MAX_TIME_MS, chunkFor, openKey, sealedKey } from "./chunk-cursor";
import type { Samples } from "./sample-codec";
import type { Series } from "./series";
import { MAX_TAIL_SAMPLES, Tail } from "./tail";

/** Receives the value that the time has already. Returns its new value, or undefined to change nothing. It may throw. */
export type Choice = (old: number | undefined) => number | undefined;

interface Removed {
  count: number;
  firstMs: number;
  lastMs: number;
}

/** Whether a sample after the newest one needs no row but the header. */
export function tailHasRoom(series: Series): boolean {
  return series.tail.count < Math.min(MAX_TAIL_SAMPLES, series.samplesPerChunk);
}

/** The time is after the newest one. */
export function append(series: Series, timeMs: number, value: number): void {
  series.tail.append(timeMs, value);
  series.count++;
}

/** Returns false if nothing has changed. Call `moveTail` afterwards. */
export function* putSample(session: Session, series: Series, timeMs: number, choose: Choice): Steps<boolean> {
  const isInTail = series.chunkCount === 0 || timeMs >= series.tail.firstMs;
  const chunk = isInTail ? undefined : yield* chunkFor(series, timeMs);
  const samples = (isInTail ? series.tail : chunk)?.decode() ?? { times: [], values: [] };
  if (!putInto(series, samples, timeMs, choose)) return false;
  if (isInTail) series.tail = Tail.of(samples);
  else replaceChunk(session, series, chunk, samples);
  return true;
}

function putInto(series: Series, samples: Samples, timeMs: number, choose: Choice): boolean {
  const { times, values } = samples;
  const at = positionOf(samples, timeMs);
  const exists = times[at] === timeMs;
  const value = choose(exists ? values[at] : undefined);
  if (value === undefined) return false;
  if (exists) values[at] = value;
  else {
    times.splice(at, 0, timeMs);
    values.splice(at, 0, value);
    series.count++;
  }
  return true;
}

/** Moves a tail that has outgrown its limit to the open chunk, except for the newest sample. Returns true if that has sealed a chunk. */
export function* moveTail(session: Session, series: Series): Steps<boolean> {
  const { chunkCount, reader } = series;
  const moved = series.tail.count - 1;
  if (moved < Math.min(MAX_TAIL_SAMPLES, series.samplesPerChunk)) return false;
  const key = openKey(series.prefix);
  const row = chunkCount === 0 ? null : yield* loaded(() => reader.get(key));
  const open = row === null ? undefined : chunkOfRow(key, row);
  const { times, values } = open?.decode() ?? { times: [], values: [] };
  const tail = series.tail.decode();
  times.push(...tail.times.splice(0, moved));
  values.push(...tail.values.splice(0, moved));
  series.tail = Tail.of(tail);
  replaceChunk(session, series, open, { times, values });
  return times.length > series.samplesPerChunk;
}

/** Deletes the samples in [fromMs, toMs]. */
export function* removeSamples(
  session: Session,
  series: Series,
  fromMs: number,
  toMs: number,
): Steps<Removed> {
  const removed = { count: 0, firstMs: Infinity, lastMs: -Infinity };
  const note = (count: number, firstMs: number, lastMs: number): void => {
    series.count -= count;
    removed.count += count;
    removed.firstMs = Math.min(removed.firstMs, firstMs);
    removed.lastMs = lastMs;
  };
  const cursor = new ChunkCursor(series, fromMs, toMs);
  const pace = new Pace();
  for (let chunk = yield* cursor.next(); chunk !== undefined; chunk = yield* cursor.next()) {
    if (chunk.row !== undefined && chunk.firstMs >= fromMs && chunk.lastMs <= toMs) {
      note(chunk.count, chunk.firstMs, chunk.lastMs);
      replaceChunk(session, series, chunk, { times: [], values: [] });
      if (pace.isSpentByItem(chunk.row.value.length)) yield "pause";
      continue;
    }
    const samples = chunk.decode();
    const [from, to] = [positionOf(samples, fromMs), positionOf(samples, toMs + 1)];
    if (from === to) continue;
    note(to - from, samples.times[from]!, samples.times[to - 1]!);
    samples.times.splice(from, to - from);
    samples.values.splice(from, to - from);
    if (chunk.row === undefined) series.tail = Tail.of(samples);
    else replaceChunk(session, series, chunk, samples);
  }
  if (series.tail.count === 0 && series.count > 0) yield* refillTail(session, series);
  return removed;
}

function* refillTail(session: Session, series: Series): Steps {
  // The cursor expects a tail behind all chunks.
  series.tail.append(MAX_TIME_MS, 0);
  const chunk = (yield* new ChunkCursor(series, 0, MAX_TIME_MS - 1, true).next())!;
  const samples = chunk.decode();
  series.tail = Tail.of({ times: [samples.times.pop()!], values: [samples.values.pop()!] });
  replaceChunk(session, series, chunk, samples);
}

/** Writes samples in place of a chunk, or of the open one that does not exist yet. There may be none, or more than one chunk holds. */
function replaceChunk(session: Session, series: Series, old: Chunk | undefined, samples: Samples): void {
  const { prefix, samplesPerChunk } = series;
  const { length } = samples.times;
  const isOpen = old === undefined || old.row!.key === openKey(prefix);
  if (old !== undefined) {
    series.chunkCount--;
    series.chunkBytes -= old.row!.value.length;
    if (length === 0 || (!isOpen && samples.times[length - 1] !== old.lastMs)) session.delete(old.row!.key);
  }
  // Appended samples leave full chunks behind. Late ones may come anywhere, so each part gets room.
  const size = isOpen ? samplesPerChunk : Math.ceil(length / Math.ceil(length / samplesPerChunk));
  for (let from = 0; from < length; from += size) {
    const part = size >= length ? samples : sliceOf(samples, from, from + size);
    const key = isOpen && from + size >= length ? openKey(prefix) : sealedKey(prefix, part.times.at(-1)!);
    const row = encodeChunk(part, series.settings.isCompressed);
    session.put(key, row);
    series.chunkCount++;
    series.chunkBytes += row.length;
  }
}
