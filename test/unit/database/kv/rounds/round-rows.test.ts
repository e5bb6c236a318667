import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROUND_SERVICE } from "../../../../../src/cluster/control/index";
import type { PartAnswer, PartName } from "../../../../../src/database/kv/index";
import { headRow, pieceKey, readPendingPart } from "../../../../../src/database/kv/rounds/round-rows";
import type { Head, LeaderEpoch } from "../../../../../src/database/kv/rounds/round-rows";
import { textOf, vectorsFolder } from "../../../vectors";

const { heads, pieces, question, answer } = JSON.parse(
  readFileSync(join(vectorsFolder(), "rounds.json"), "utf8"),
) as {
  heads: { key: string; value: string; leaderEpoch: LeaderEpoch; head: Head }[];
  pieces: { number: number; key: string }[];
  question: { bytes: string; part: PartName };
  answer: { bytes: string; answer: PartAnswer };
};

const storageWith = (key: string, value: string) => ({
  scan: () => ({ keys: [key], values: [value], done: true }),
});

test.each(heads)(
  "the head $key is written and read as in its vector",
  ({ key, value, leaderEpoch, head }) => {
    expect(headRow(leaderEpoch, head)).toEqual([textOf(key), textOf(value)]);
    const pending = readPendingPart(storageWith(textOf(key), textOf(value)), 1);
    expect(pending).toEqual(head.partners.length === 0 ? undefined : { ...head, leaderEpoch });
  },
);

test("a damaged head is an error, and does not pass for an ended round", () => {
  const { key, value } = heads[1]!;
  expect(() => readPendingPart(storageWith(textOf(key), textOf(value).slice(0, -1)), 1)).toThrow(
    "cannot be decoded",
  );
});

test("pieces and messages are as in their vectors", () => {
  const { codec } = ROUND_SERVICE;
  for (const { number, key } of pieces) expect(pieceKey(number)).toBe(textOf(key));
  expect(codec.encodeInput(question.part).toString("hex")).toBe(question.bytes);
  expect(codec.decodeInput(Buffer.from(question.bytes, "hex"))).toEqual(question.part);
  expect(codec.encodeOutput(answer.answer).toString("hex")).toBe(answer.bytes);
  expect(codec.decodeOutput(Buffer.from(answer.bytes, "hex"))).toEqual(answer.answer);
});
