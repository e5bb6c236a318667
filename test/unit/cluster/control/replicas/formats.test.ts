// Tests the rows, records and messages of replicas against their vectors.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { HELD_REPLICAS } from "../../../../../src/cluster/control/replicas/held-replicas";
import type { HeldReplica } from "../../../../../src/cluster/control/replicas/held-replicas";
import { ADMISSIONS, NEW_REPLICAS } from "../../../../../src/cluster/control/replicas/new-replicas";
import { FACTOR_ROW } from "../../../../../src/cluster/control/replicas/replica-rows";
import { CONFIRMATION } from "../../../../../src/cluster/control/replicas/replication";
import { QUESTION } from "../../../../../src/cluster/control/shards/removal-checks";
import { textOf, vectorsFolder } from "../../../vectors";

const { number, newcomers, admissions, held, confirmation, question } = JSON.parse(
  readFileSync(join(vectorsFolder(), "replicas.json"), "utf8"),
) as {
  number: { hex: string; value: number };
  newcomers: { hex: string; isComplete: boolean; groups: number[] };
  admissions: { hex: string; groups: { group: number; term: number; index: number }[] };
  held: { hex: string; entries: [number, HeldReplica][] };
  confirmation: { hex: string; group: number; epoch: number };
  question: { hex: string; asked: number; emptied: number };
};

const damagedFormsOf = (hex: string): string[] => [hex.slice(0, -2), `02${hex.slice(2)}`].map(textOf);

test("a factor or an epoch", () => {
  expect([FACTOR_ROW.encode(number.value), FACTOR_ROW.decode(textOf(number.hex))]).toEqual([
    textOf(number.hex),
    number.value,
  ]);
  for (const row of damagedFormsOf(number.hex))
    expect(() => FACTOR_ROW.decode(row)).toThrow("cannot be decoded");
});

test("the replicas of a node", () => {
  expect(HELD_REPLICAS.encode(new Map(held.entries))).toBe(textOf(held.hex));
  expect([...HELD_REPLICAS.decode(textOf(held.hex))]).toEqual(held.entries);
  for (const record of damagedFormsOf(held.hex))
    expect(() => HELD_REPLICAS.decode(record)).toThrow("cannot be decoded");
});

test("the new replicas of a node", () => {
  const { hex, ...entries } = newcomers;
  expect([NEW_REPLICAS.encode(entries), NEW_REPLICAS.decode(textOf(hex))]).toEqual([textOf(hex), entries]);
  for (const record of damagedFormsOf(hex))
    expect(() => NEW_REPLICAS.decode(record)).toThrow("cannot be decoded");
});

test("the admissions of a node", () => {
  const { hex, groups } = admissions;
  expect([ADMISSIONS.encode(groups), ADMISSIONS.decode(textOf(hex))]).toEqual([textOf(hex), groups]);
  for (const record of damagedFormsOf(hex))
    expect(() => ADMISSIONS.decode(record)).toThrow("cannot be decoded");
});

test("the messages", () => {
  expect(CONFIRMATION.toMessage(confirmation).toString("hex")).toBe(confirmation.hex);
  expect(QUESTION.toMessage(question).toString("hex")).toBe(question.hex);
});
