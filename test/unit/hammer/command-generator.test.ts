// Tests which keys and values the hammer's random commands get.
import { SeededRandom } from "../../../src/base/primitives/index";
import { CommandGenerator } from "../../hammer/commands/command-generator";
import type { GeneratedCommand, KeySpace } from "../../hammer/commands/command-generator";
import type { Argument, DocumentedCommand } from "../../hammer/commands/documentation";
import { OwnKeys } from "../../hammer/own-keys";
import { Payloads, VERY_LARGE_BYTES } from "../../hammer/commands/payloads";

const part = { token: undefined, isOptional: false, isMultiple: false, repeatsToken: false, parts: [] };
const PAIR: Argument = {
  ...part,
  name: "data",
  type: "block",
  isMultiple: true,
  parts: [
    { ...part, name: "key", type: "key" },
    { ...part, name: "value", type: "string" },
  ],
};
const MSET: DocumentedCommand = {
  name: "mset",
  words: ["MSET"],
  group: "string",
  flags: new Set(["write"]),
  categories: new Set(),
  arguments: [PAIR],
  hasKeys: true,
};

const FACTS = {
  commands: [MSET],
  commandNames: ["mset"],
  categories: [],
  settings: new Map(),
  nodeIds: [""],
  dataGroups: ["string"],
};

function msets(count: number, keySpace?: KeySpace): GeneratedCommand[] {
  const random = new SeededRandom(1);
  const generator = new CommandGenerator(FACTS, new Payloads(random));
  const sender = { id: "1", address: "127.0.0.1:1" };
  return Array.from({ length: count }, () => generator.write(MSET, random, sender, keySpace));
}

test("a command with many keys avoids those that may have very large values", () => {
  const commands = msets(3000);
  const isLong = ({ words }: { words: readonly unknown[] }): boolean => words.length > 20;
  const hasLargeValue = ({ words }: { words: readonly { length: number }[] }): boolean =>
    words.some(({ length }) => length >= VERY_LARGE_BYTES);

  expect(commands.filter(isLong).length).toBeGreaterThan(50);
  for (const { keys } of commands.filter(isLong)) {
    expect(keys.filter((key) => !key.startsWith("light:"))).toEqual([]);
  }
  expect(commands.filter(hasLargeValue).length).toBeGreaterThan(50);
  expect(commands.filter((command) => isLong(command) && hasLargeValue(command))).toEqual([]);
});

test("a client's own keys are never replaced by keys that other clients write", () => {
  const keys = msets(300, new OwnKeys(7).space).flatMap((command) => command.keys);
  expect(keys.filter((key) => !key.startsWith("own:7:"))).toEqual([]);
});
