// Packed strings are serialized in runs, with the same result as one by one.
import { RdbOutput } from "../../../../src/formats/rdb/index";
import { packStrings } from "../../../../src/storage/engine/index";

const TEXTS = [
  "",
  "a",
  "7",
  "-12",
  "007",
  "",
  "1x",
  "2147483648",
  ...[20, 21, 63, 64, 127, 128, 20_000].map((length) => "x".repeat(length)),
  "\xff",
  "z",
];

test.each([true, false])("with compression %s, every range gives the same bytes", (compresses) => {
  const packed = packStrings(TEXTS);
  const offsetOf = (count: number): number => packStrings(TEXTS.slice(0, count)).length;
  for (let from = 0; from <= TEXTS.length; from++) {
    for (let to = from; to <= TEXTS.length; to++) {
      const [inRuns, singly] = [new RdbOutput(compresses), new RdbOutput(compresses)];
      inRuns.strings(packed, offsetOf(from), offsetOf(to));
      for (const text of TEXTS.slice(from, to)) singly.string(text);
      expect(inRuns.take().toString("hex")).toBe(singly.take().toString("hex"));
    }
  }
});
