// Decodes the time series of the workload, which are not compressed, as src/storage/engine/README.md describes them. All that the header and the
// summaries repeat is checked.
import { ByteReader, assert } from "../../../src/base/primitives/index";
import type { ValueHeader } from "../../../src/storage/engine/index";
import { seriesValue } from "../reference/series";
import type { NamedElements } from "../reference/state";
import type { Rows } from "./stored-lists";

const HAS_SOURCE = 2;
const SUMMARY_BYTES = 40;

export function storedSeries(rows: Rows, { expiryMs, length, rest }: ValueHeader): NamedElements {
  const fields = new Map<string, string>();
  const times: number[] = [];
  const readSamples = (input: ByteReader, count: number): void => {
    const bytes = input.bytes as Buffer;
    const at = input.skip(1 + 16 * count) + 1;
    assert(!input.failed && input.remaining === 0, "samples end with their row");
    for (let index = 0; index < count; index++) {
      times.push(bytes.readDoubleBE(at + 8 * index));
      fields.set(String(times.at(-1)), String(bytes.readDoubleBE(at + 8 * (count + index))));
    }
  };
  const chunks = [...rows]
    .filter(([key]) => key[0] === "\x01")
    .sort(([one], [other]) => (one < other ? -1 : 1));
  for (const [key, row] of chunks) {
    const input = new ByteReader(Buffer.from(row, "latin1"));
    const [count, lastMs] = [input.varint(), input.varint() + input.varint()];
    input.skip(SUMMARY_BYTES);
    readSamples(input, count);
    const isOpen = key[1] === "\xff";
    assert(
      times.at(-1) === lastMs && (isOpen || key.charCodeAt(8) === lastMs),
      "a chunk lies under its last time",
    );
  }
  const header = new ByteReader(Buffer.from(rest, "latin1"));
  const name = (): string => rest.slice(header.skip(header.varint()), header.at);
  const [, flags, , ruleCount] = Array.from({ length: 6 }, () => header.varint());
  if ((flags! & HAS_SOURCE) !== 0) fields.set("<", name());
  for (let rule = 0; rule < ruleCount!; rule++)
    fields.set(`>${name()}`, String(Array.from({ length: 4 }, () => header.varint()).at(-1)));
  const bytes = chunks.reduce((sum, [, row]) => sum + row.length, 0);
  assert(header.varint() === chunks.length && header.varint() === bytes, "the header counts the chunks");
  for (let timeMs = 0; header.remaining > 0;) {
    timeMs += header.varint();
    times.push(timeMs);
    fields.set(String(timeMs), String((header.bytes as Buffer).readDoubleBE(header.skip(8))));
  }
  assert(times.length === length, "the header counts the samples");
  assert(
    times.every((timeMs, at) => at === 0 || times[at - 1]! < timeMs),
    "samples are in order",
  );
  return seriesValue(fields, expiryMs);
}
