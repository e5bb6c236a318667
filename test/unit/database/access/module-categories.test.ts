// The rules of users learn a module's category from its commands.
import { CommandCatalog } from "../../../../src/database/access/command-catalog";
import { ALL_COMMANDS, CommandTable } from "../../../../src/protocols/redis/index";
import { Flags, inModule, local } from "../../../../src/protocols/redis/table/rows";

const ADDED = inModule({ group: "toy", category: "toys" }, [
  local("toy.get", 2, Flags.read, () => undefined),
]);
const catalog = new CommandCatalog(new CommandTable(ALL_COMMANDS.concat(ADDED)).all);

test("the categories of modules follow the order of the command table", () => {
  expect(catalog.moduleCategories.join(" ")).toBe(
    "json bloom cuckoo cms topk tdigest timeseries search toys",
  );
  expect(catalog.inCategory("toys")?.map(({ name }) => name)).toEqual(["toy.get"]);
});

test("no command of a module counts as one of Redis 7.0", () => {
  const commands = catalog.moduleCategories.flatMap((category) => catalog.inCategory(category)!);
  expect(commands.filter(({ isShared }) => isShared)).toEqual([]);
});
