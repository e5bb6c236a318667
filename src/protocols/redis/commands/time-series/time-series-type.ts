// The commands on time series, and their definition for the commands that work on all types.
import { BasaltError, ByteReader, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import {
  beginModuleString,
  nextModuleString,
  readModuleType,
  writeModuleValue,
} from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { LABELS_SUB_KEY, ValueEncoding, packStrings } from "../../../../storage/engine/index";
import { ERR_BAD_DATA } from "../../errors";
import type { CommandFlag } from "../../table/command";
import type { DataContext, DataEvaluation } from "../../table/data-context";
import { Access, Flags, NO_KEYS, evaluated, inModule, key, keyRange, twoKeys } from "../../table/rows";
import type { Keys, Row } from "../../table/rows";
import { Pace } from "../pace";
import { replyOfRefusal, withRefusals } from "../refusals";
import type { ModuleTypeDefinition, RestoreTarget, RestoredValue } from "../types/type-definition";
import { areInOrder, chunkOfRow, encodeChunk } from "./chunk";
import { CHUNKS_SUB_KEY, ChunkCursor, MAX_TIME_MS, sealedKey } from "./chunk-cursor";
import { TIME_SERIES_DOCUMENTATION } from "./documentation";
import { mget, mranging, queryIndex } from "./label-queries";
import { labelsOf, packedLabels, putLabels } from "./lookups";
import { MAX_LABELS, MAX_LABEL_BYTES } from "./options";
import { eachRow } from "./range-reads";
import { get, info, ranging } from "./reads";
import { renameLinks } from "./rules";
import { doubleText } from "./sample-codec";
import type { Samples } from "./sample-codec";
import { SERIALIZED } from "./serialized-series";
import { Series, contentOf, encodeSettings, headOfSeries, readSettings } from "./series";
import { MAX_TAIL_SAMPLES, Tail } from "./tail";
import { add, addShort, alter, create, createRule, del, deleteRule, incrementing, madd } from "./writes";

/** A command that may follow a rule to another key. */
function row(
  name: string,
  arity: number,
  flags: readonly CommandFlag[],
  keys: Keys,
  run: (context: DataContext) => Steps,
  further?: Partial<DataEvaluation>,
): Row<DataContext> {
  return evaluated(name, arity, flags, keys, { run: withRefusals(run), usesUnnamedKeys: true, ...further });
}

const COMMANDS = inModule<DataContext>({ group: "timeseries", category: "timeseries" }, [
  row("ts.create", -2, Flags.fastAdd, key(Access.insert), create),
  row("ts.alter", -2, Flags.add, key(Access.update), alter),
  row("ts.add", -4, Flags.fastAdd, key(Access.update), add, { short: addShort }),
  row("ts.madd", -4, Flags.add, keyRange(Access.update, 1, -1, 3), madd),
  row("ts.incrby", -3, Flags.fastAdd, key(Access.modify), incrementing("ts.incrby", 1)),
  row("ts.decrby", -3, Flags.fastAdd, key(Access.modify), incrementing("ts.decrby", -1)),
  row("ts.del", 4, Flags.write, key(Access.delete), del),
  // A rule lets its destination show what its source has.
  row("ts.createrule", -6, Flags.fastAdd, twoKeys(Access.modify, Access.update), createRule),
  row("ts.deleterule", 3, Flags.fastWrite, twoKeys(Access.update, Access.update), deleteRule),
  row("ts.get", -2, Flags.fastRead, key(Access.read), get),
  row("ts.range", -4, Flags.read, key(Access.read), ranging(false)),
  row("ts.revrange", -4, Flags.read, key(Access.read), ranging(true)),
  row("ts.info", -2, Flags.fastRead, key(Access.read), info),
  evaluated("ts.mget", -3, Flags.read, NO_KEYS, mget),
  evaluated("ts.mrange", -5, Flags.read, NO_KEYS, mranging("ts.mrange", false)),
  evaluated("ts.mrevrange", -5, Flags.read, NO_KEYS, mranging("ts.mrevrange", true)),
  evaluated("ts.queryindex", -2, Flags.read, NO_KEYS, queryIndex),
]);

export const TIME_SERIES_TYPE: ModuleTypeDefinition = {
  name: "TSDB-TYPE",
  commands: COMMANDS,
  documentation: TIME_SERIES_DOCUMENTATION,
  module: { name: "timeseries", version: 80800 },
  serializedName: SERIALIZED.name,
  foreignProbe: undefined,
  noun: "a time series",
  view: { title: "Time series", read: "TS.REVRANGE $1 - + COUNT 100", columns: ["Time", "Value"] },
  encodingName: () => "raw",

  rowKinds(reader, value) {
    const { chunkBytes, chunkCount, prefix } = Series.of(reader, value);
    const estimate = (): number => chunkBytes + chunkCount * sealedKey(prefix, 0).length;
    return [
      { prefix: CHUNKS_SUB_KEY, count: chunkCount, estimate },
      { prefix: LABELS_SUB_KEY, count: 1 },
    ];
  },

  isValidHeader(header) {
    const { count } = contentOf(header).tail;
    return (
      header.encoding === ValueEncoding.elements &&
      count <= MAX_TAIL_SAMPLES &&
      (count === 0) === (header.length === 0)
    );
  },

  *digest(reader, value, digest) {
    const series = Series.of(reader, value);
    digest.addInOrder(encodeSettings(series.settings), yield* packedLabels(reader, series.prefix));
    yield* eachRow(series, series.oldestLiveMs, { fromMs: 0, toMs: MAX_TIME_MS }, (timeMs, [sample]) => {
      digest.addBytes(doubleText(timeMs) + (Number.isNaN(sample) ? "" : doubleText(sample!)));
    });
  },

  serialize: (value, output, flush) =>
    writeModuleValue(output, SERIALIZED, function* () {
      const write = (part: ByteString): void => {
        beginModuleString(output, part.length);
        output.raw(part);
        flush();
      };
      const series = Series.of(value.reader, value);
      write(encodeSettings(series.settings));
      write(yield* packedLabels(value.reader, series.prefix));
      const cursor = new ChunkCursor(series, 0, MAX_TIME_MS);
      for (let chunk = yield* cursor.next(); chunk !== undefined; chunk = yield* cursor.next())
        write(chunk.row?.value ?? encodeChunk(chunk.decode(), series.settings.isCompressed));
    }),

  *restore(target, input) {
    try {
      return yield* restoredSeries(target, input);
    } catch (error) {
      if (error instanceof BasaltError && error.code === "CORRUPT_ROW") return ERR_BAD_DATA;
      throw error;
    }
  },

  *indexCopy(writer, reader, prefix, target) {
    putLabels(writer, target, yield* packedLabels(reader, prefix));
  },

  *beforeRename(context, value, name) {
    try {
      yield* renameLinks(context, Series.of(context.reader, value), name);
      return undefined;
    } catch (error) {
      return replyOfRefusal(error);
    }
  },
};

/** Each chunk is decoded and encoded again, so that no command has to distrust its summary. */
function* restoredSeries({ prefix, session }: RestoreTarget, input: RdbInput): Steps<RestoredValue | string> {
  if (readModuleType(input).version !== SERIALIZED.version) return ERR_BAD_DATA;
  const [encoded, packed] = [nextModuleString(input), nextModuleString(input)];
  if (encoded === undefined || packed === undefined) return ERR_BAD_DATA;
  const reader = new ByteReader(bytesOf(encoded));
  const settings = readSettings(reader, encoded);
  if (reader.failed || reader.remaining > 0 || !areValidLabels(packed)) return ERR_BAD_DATA;
  putLabels(session, prefix, packed);
  const content = { settings, count: 0, chunkCount: 0, chunkBytes: 0 };
  let newest: Samples = { times: [], values: [] };
  const pace = new Pace();
  for (let part = nextModuleString(input); part !== undefined; part = nextModuleString(input)) {
    const samples = chunkOfRow("", part).decode();
    const lastMs = newest.times.at(-1);
    if (!areInOrder(samples, lastMs)) return ERR_BAD_DATA;
    if (lastMs !== undefined) {
      const chunk = encodeChunk(newest, settings.isCompressed);
      session.put(sealedKey(prefix, lastMs), chunk);
      content.chunkCount++;
      content.chunkBytes += chunk.length;
    }
    newest = samples;
    content.count += samples.times.length;
    if (pace.isSpentByItem(part.length, samples.times.length / 16)) yield "stage";
  }
  return newest.times.length > MAX_TAIL_SAMPLES
    ? ERR_BAD_DATA
    : headOfSeries({ ...content, tail: Tail.of(newest) });
}

function areValidLabels(packed: ByteString): boolean {
  if (packed.length > 2 * MAX_LABEL_BYTES) return false;
  const words = [...labelsOf(packed)].flat();
  const isWithinLimits = words.length <= 2 * MAX_LABELS && words.join("").length <= MAX_LABEL_BYTES;
  return isWithinLimits && !words.includes("") && packStrings(words) === packed;
}
