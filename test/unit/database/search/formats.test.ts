// The list of indexes and the messages of search, compared with test/vectors/search.json.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  DICTIONARIES_ROW,
  INDEX_LIST_ROW,
  decodeDictionaries,
  encodeDictionaries,
  checkIndexList,
  decodeIndexList,
  encodeIndexList,
} from "../../../../src/database/search/replicas/index-list";
import type { ListedIndex } from "../../../../src/database/search/replicas/index-list";
import { SEARCH_SERVICE } from "../../../../src/database/search/cluster/search-messages";
import type { Answer, Question } from "../../../../src/database/search/cluster/search-messages";
import { textOf, vectorsFolder } from "../../vectors";

type WithBytes<T> = T & { readonly bytes: string };

const { list, altered, dictionaries, questions, answers } = JSON.parse(
  readFileSync(join(vectorsFolder(), "search.json"), "utf8"),
) as {
  list: WithBytes<{ key: string; indexes: ListedIndex[] }>;
  altered: WithBytes<{ indexes: ListedIndex[] }>;
  dictionaries: WithBytes<{ key: string; all: [string, string[]][] }>;
  questions: WithBytes<Question>[];
  answers: WithBytes<Answer>[];
};
const { codec } = SEARCH_SERVICE;

test("the list of indexes", () => {
  expect([INDEX_LIST_ROW, encodeIndexList(list.indexes)]).toEqual([list.key, list.bytes].map(textOf));
  expect(decodeIndexList(textOf(list.bytes))).toEqual(list.indexes);
});

test("the list with an altered index", () => {
  expect(encodeIndexList(altered.indexes)).toBe(textOf(altered.bytes));
  expect(decodeIndexList(textOf(altered.bytes))).toEqual(altered.indexes);
});

test("the dictionaries", () => {
  const { key, all, bytes } = dictionaries;
  expect([DICTIONARIES_ROW, encodeDictionaries(all)]).toEqual([key, bytes].map(textOf));
  expect(decodeDictionaries(textOf(bytes))).toEqual(all);
});

test.each([{ id: "../../elsewhere" }, { words: ["SCHEMA"] }, { aliases: [1] }, { earlier: [["..", 3]] }])(
  "a list with %j is refused",
  (damage) => {
    expect(() => checkIndexList(encodeIndexList([{ ...list.indexes[0], ...damage } as ListedIndex]))).toThrow(
      /cannot be decoded|are missing/,
    );
  },
);

test.each(questions)("question %#", ({ bytes, ...question }) => {
  expect(codec.encodeInput(question).toString("hex")).toBe(bytes);
  expect(codec.decodeInput(Buffer.from(bytes, "hex"))).toEqual(question);
});

test.each(answers)("answer %#", ({ bytes, ...answer }) => {
  expect(codec.encodeOutput(answer).toString("hex")).toBe(bytes);
  expect(codec.decodeOutput(Buffer.from(bytes, "hex"))).toEqual(answer);
});
