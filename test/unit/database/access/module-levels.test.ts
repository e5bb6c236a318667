// The rules of users learn a module's category and level from its commands.
import { rulesOfLevel } from "../../../../src/database/access/absent-commands";
import { CommandCatalog } from "../../../../src/database/access/command-catalog";
import { ruleAboveLevel } from "../../../../src/database/access/user-changes";
import { ALL_COMMANDS, CommandTable } from "../../../../src/protocols/redis/index";
import { Flags, inModule, local } from "../../../../src/protocols/redis/table/rows";
import { HIGHEST_LEVEL } from "../../../../src/base/primitives/index";
import { fixedLevel } from "../../../support/fixed-level";

const ADDED = inModule({ group: "toy", category: "toys", level: HIGHEST_LEVEL }, [
  local("toy.get", 2, Flags.read, () => undefined),
]);
const catalog = new CommandCatalog(new CommandTable(ALL_COMMANDS.concat(ADDED)).all);

test("the categories of modules follow the order of the command table", () => {
  expect(catalog.moduleCategories.join(" ")).toBe(
    "json bloom cuckoo cms topk tdigest timeseries search toys",
  );
  expect(catalog.inCategory("toys")?.map(({ name }) => name)).toEqual(["toy.get"]);
});

test.each(["+toy.get", "-@TOYS", "(~a +@toys)"])("the rule %s needs the level of its module", (rule) => {
  expect(ruleAboveLevel(["+@json", rule], fixedLevel(HIGHEST_LEVEL - 1), catalog)?.rule).toBe(rule);
  expect(ruleAboveLevel([rule], fixedLevel(HIGHEST_LEVEL), catalog)).toBeUndefined();
});

test("a stored user names no module that older nodes lack", () => {
  const rules = "+get +@json +@toys -toy.get";
  expect([4, 5, HIGHEST_LEVEL].map((level) => rulesOfLevel(level, catalog.moduleLevels)(rules))).toEqual([
    "+get",
    "+get +@json",
    rules,
  ]);
});

test("the modules are listed no more often for a thousand rules than for one", () => {
  const listings = (count: number): number => {
    const moduleLevels = new Map(catalog.moduleLevels);
    const listed = jest.spyOn(moduleLevels, Symbol.iterator);
    ruleAboveLevel(Array<string>(count).fill("~key:*"), fixedLevel(HIGHEST_LEVEL), { moduleLevels });
    return listed.mock.calls.length;
  };
  expect(listings(1)).toBeGreaterThan(0);
  expect(listings(1000)).toBe(listings(1));
});
