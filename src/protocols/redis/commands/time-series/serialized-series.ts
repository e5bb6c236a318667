// A serialized series has its settings, its labels, and then its chunks, of which the tail is the last. Imports and comparisons read and
// write that form here, without a database.
import { ByteReader, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { withoutPauses } from "../../../../database/json/index";
import {
  PAYLOAD_END_BYTES,
  RdbInput,
  RdbOutput,
  RdbType,
  SKETCH_MODULE_PREFIX,
  WRITTEN_VERSION,
  beginModuleString,
  damaged,
  nextModuleString,
  payloadOf,
  readModuleType,
  writeModuleValue,
} from "../../../../formats/rdb/index";
import type { Payload } from "../../../../formats/rdb/index";
import { packStrings, unpackStrings } from "../../../../storage/engine/index";
import { chunkOfRow, encodeChunk } from "./chunk";
import type { Chunk } from "./chunk";
import type { Sample, Samples } from "./sample-codec";
import { encodeSettings, readSettings } from "./series";
import type { Settings } from "./series";

export const SERIALIZED = { name: `${SKETCH_MODULE_PREFIX}TS`, version: 1 } as const;

/** As with the default CHUNK_SIZE. A series can hold chunks of any size. */
const CHUNK_SAMPLES = 1024;

export interface SerializedSeries {
  readonly settings: Settings;
  /** Names and values in turn. */
  readonly labels: readonly ByteString[];
  chunks(): Chunk[];
}

/** Undefined for another type, or another version of this one. Throws a BasaltError if the payload is damaged. */
export function seriesIn({ type, payload }: Payload): SerializedSeries | undefined {
  if (type !== RdbType.module) return undefined;
  const input = new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES);
  const { name, version } = readModuleType(input);
  if (name !== SERIALIZED.name || version !== SERIALIZED.version) return undefined;
  const [encoded = "", labels] = [nextModuleString(input), nextModuleString(input)];
  const reader = new ByteReader(bytesOf(encoded));
  const settings = readSettings(reader, encoded);
  if (reader.failed || labels === undefined) throw damaged("a time series has no settings");
  return {
    settings,
    labels: unpackStrings(labels),
    chunks() {
      const [rest, chunks]: [RdbInput, Chunk[]] = [new RdbInput(payload, input.at, input.end), []];
      for (let part = nextModuleString(rest); part !== undefined; part = nextModuleString(rest))
        chunks.push(chunkOfRow("", part));
      return chunks;
    },
  };
}

/** Compresses samples as they arrive, in the order of their times. */
export class SeriesWriter {
  private readonly chunks: ByteString[] = [];
  private open: Samples = { times: [], values: [] };
  /** The tail needs a sample, so this one is in no chunk yet. */
  newest: Sample | undefined = undefined;

  constructor(private readonly isCompressed: boolean) {}

  add(sample: Sample): void {
    this.pushNewest();
    if (this.open.times.length === CHUNK_SAMPLES) this.seal();
    this.newest = sample;
  }

  /** Call it once. */
  finish(settings: Settings, labels: readonly ByteString[]): Payload {
    this.seal();
    this.pushNewest();
    this.seal();
    const output = new RdbOutput(false);
    const parts = [encodeSettings(settings), packStrings(labels), ...this.chunks];
    output.byte(RdbType.module);
    withoutPauses(
      writeModuleValue(output, SERIALIZED, function* () {
        for (const part of parts) {
          beginModuleString(output, part.length);
          output.raw(part);
          yield "pause" as const;
        }
      }),
    );
    return payloadOf([output.take()], WRITTEN_VERSION);
  }

  private pushNewest(): void {
    if (this.newest === undefined) return;
    this.open.times.push(this.newest.timeMs);
    this.open.values.push(this.newest.value);
  }

  private seal(): void {
    if (this.open.times.length > 0) this.chunks.push(encodeChunk(this.open, this.isCompressed));
    this.open = { times: [], values: [] };
  }
}
