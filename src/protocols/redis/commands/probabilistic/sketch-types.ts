// The definitions of filters and sketches, for the commands that work on all types. A serialized one has its facts, and then its chunks.
import type { ByteString } from "../../../../base/primitives/index";
import {
  SKETCH_MODULE_PREFIX,
  beginModuleString,
  nextModuleString,
  readModuleType,
  writeModuleValue,
} from "../../../../formats/rdb/index";
import { ValueEncoding } from "../../../../storage/engine/index";
import { ERR_BAD_DATA } from "../../errors";
import { Pace } from "../pace";
import type { ModuleTypeDefinition, TypeView } from "../types/type-definition";
import { BLOOM, BLOOM_COMMANDS } from "./bloom";
import { checkedFacts, chunkOfPage, eachRowPage, rowsOfChunk } from "./chunks";
import { COUNT_MIN, COUNT_MIN_COMMANDS } from "./count-min";
import { CUCKOO, CUCKOO_COMMANDS } from "./cuckoo";
import { SKETCH_DOCUMENTATION } from "./documentation";
import { PAGE_BYTES, headOfSketch } from "./paged-value";
import type { SketchKind } from "./paged-value";
import { T_DIGEST, T_DIGEST_COMMANDS } from "./t-digest";
import { TOP_K, TOP_K_COMMANDS } from "./top-k";

const SERIALIZED_VERSION = 1;

function typeOf<Name extends string>(
  kind: SketchKind<Name>,
  commands: ModuleTypeDefinition["commands"],
  view: TypeView,
): ModuleTypeDefinition {
  const module = { name: SKETCH_MODULE_PREFIX + kind.letters, version: SERIALIZED_VERSION };
  return {
    name: kind.name,
    commands,
    documentation: SKETCH_DOCUMENTATION.filter(([name]) => commands.some((command) => command.name === name)),
    module: { name: "bf", version: 20612 },
    serializedName: module.name,
    // Redis's filters and sketches have other hash functions.
    foreignProbe: undefined,
    noun: "a filter or sketch",
    view,
    encodingName: () => "raw",
    // Pages count even if they have no row.
    rowKinds: (_, { header }) => [{ prefix: "", count: Math.ceil(header.length / PAGE_BYTES) }],
    isValidHeader: ({ encoding, rest }) =>
      encoding === ValueEncoding.elements && checkedFacts(kind, rest) !== undefined,

    digest(reader, value, digest) {
      digest.addInOrder(value.header.rest);
      return eachRowPage(reader, value, (page) => void digest.addBytes(chunkOfPage(page)));
    },

    serialize: (value, output, flush) =>
      writeModuleValue(output, module, function* () {
        const write = (part: ByteString): void => {
          beginModuleString(output, part.length);
          output.raw(part);
          flush();
        };
        write(value.header.rest);
        // DUMP may serialize a value twice, and pages need not end at the same rows each time. So each row is a chunk.
        yield* eachRowPage(value.reader, value, ({ keys, values }) =>
          keys.forEach((key, at) =>
            write(chunkOfPage({ keys: [key], values: [values[at]!], next: undefined })),
          ),
        );
      }),

    *restore({ session, prefix }, input) {
      const { version } = readModuleType(input);
      const facts =
        version === SERIALIZED_VERSION ? checkedFacts(kind, nextModuleString(input) ?? "") : undefined;
      if (facts === undefined) return ERR_BAD_DATA;
      const pace = new Pace();
      for (let chunk = nextModuleString(input); chunk !== undefined; chunk = nextModuleString(input)) {
        const rows = rowsOfChunk(kind, facts, chunk);
        if (rows === undefined) return ERR_BAD_DATA;
        for (const [subKey, row] of rows) session.put(prefix + subKey, row);
        if (pace.isSpentByItem(chunk.length, 1 + rows.length)) yield "stage";
      }
      return headOfSketch(kind, facts);
    },
  };
}

function properties(title: string, read: string): TypeView {
  return { title, read, columns: ["Property", "Value"] };
}

export const BLOOM_TYPE = typeOf(BLOOM, BLOOM_COMMANDS, properties("Bloom filter", "BF.INFO $1"));
export const CUCKOO_TYPE = typeOf(CUCKOO, CUCKOO_COMMANDS, properties("Cuckoo filter", "CF.INFO $1"));
export const COUNT_MIN_TYPE = typeOf(
  COUNT_MIN,
  COUNT_MIN_COMMANDS,
  properties("Count-min sketch", "CMS.INFO $1"),
);
export const TOP_K_TYPE = typeOf(TOP_K, TOP_K_COMMANDS, {
  title: "Top-k",
  read: "TOPK.LIST $1 WITHCOUNT",
  columns: ["Item", "Count"],
});
export const T_DIGEST_TYPE = typeOf(T_DIGEST, T_DIGEST_COMMANDS, properties("t-digest", "TDIGEST.INFO $1"));
