// Tests the command table. If redis-server is installed, the metadata must equal its COMMAND INFO and COMMAND DOCS.
import type { Command, CommandSpec } from "../../../../../../src/protocols/redis/index";
import { documentation } from "../../../../../../src/protocols/redis/documentation/index";
import { ALL_COMMANDS, CommandTable } from "../../../../../../src/protocols/redis/index";
import { ALLOWED_IN_SCRIPTS, isNewer } from "../../../../../compat/newer-commands";
import { ReferenceServer } from "../../../../../compat/reference-server";
import { TypedClient, itemsOf, render } from "../../../../../compat/typed-client";
import type { TypedReply } from "../../../../../../src/formats/resp/index";

const DOCUMENTED = documentation();
const table = new CommandTable(ALL_COMMANDS);

function find(name: string): Command | undefined {
  const bytes = Buffer.from(`..${name}..`, "latin1");
  return table.find(bytes, 2, bytes.length - 2);
}

test("every command is found by its name, in upper and lower case", () => {
  for (const command of table.all) {
    const { name } = command.spec;
    expect(find(name)).toBe(command);
    expect(find(name.toUpperCase())).toBe(command);
    expect(find(name.slice(0, 1).toUpperCase() + name.slice(1))).toBe(command);
    expect(table.byFullName(name)).toBe(command);
  }
});

test("a name that only resembles a command is not found", () => {
  for (const { spec } of table.all) {
    expect(find(spec.name + "q")).toBeUndefined();
    expect(find("q" + spec.name)).toBeUndefined();
    expect(find(spec.name.slice(1))?.spec.name).not.toBe(spec.name);
    // This byte differs from the letter in another bit than its case. A careless comparison would ignore the
    // difference.
    expect(find(String.fromCharCode(spec.name.charCodeAt(0) ^ 0x40) + spec.name.slice(1))).toBeUndefined();
    expect(find(spec.name.slice(0, -1) + "\0")).toBeUndefined();
  }
  expect(find("")).toBeUndefined();
  expect(find("g")).toBeUndefined();
  expect(table.byFullName("GET")).toBeUndefined();
});

test("each table has counters of its own", () => {
  expect(new CommandTable(ALL_COMMANDS).byFullName("get")).not.toBe(table.byFullName("get"));
});

/** Group and first version according to COMMAND DOCS. test/compat compares the other fields. */
function documented(docs: TypedReply): { since: string; group: string } {
  const fields = itemsOf(docs);
  const at = (name: string): string =>
    String(fields[fields.findIndex((field) => field.value === name) + 1]?.value);
  return { since: at("since"), group: at("group") };
}

function ownFacts(spec: CommandSpec): string {
  const first = [spec.arity, ...spec.flags, ...spec.keys, ...spec.categories.map((name) => `@${name}`)];
  return [...first, ...(spec.tips ?? [])].join(" ");
}

function theirFacts(description: TypedReply): string {
  const [, arity, flags, first, last, step, categories, tips] = itemsOf(description);
  const words = (reply: TypedReply | undefined): unknown[] =>
    reply === undefined ? [] : itemsOf(reply).map((item) => item.value);
  return [arity, first, last, step].every((item) => item !== undefined)
    ? [
        arity!.value,
        ...words(flags),
        first!.value,
        last!.value,
        step!.value,
        ...words(categories),
        ...words(tips),
      ].join(" ")
    : render(description);
}

test("the metadata of every command equal those of redis-server", async () => {
  const redis = await ReferenceServer.start();
  if (redis === undefined) {
    process.stdout.write("command-table: SKIPPED the comparison, redis-server is not installed\n");
    return;
  }
  const client = await TypedClient.connect(redis.port);
  try {
    for (const { spec } of table.all) {
      if (isNewer(spec.name)) continue;
      const [description] = itemsOf(await client.call("COMMAND", "INFO", spec.name));
      const facts = theirFacts(description!);
      const expected = ALLOWED_IN_SCRIPTS.includes(spec.name) ? facts.replace(" noscript", "") : facts;
      expect([spec.name, ownFacts(spec)]).toEqual([spec.name, expected]);
      const [, docs] = itemsOf(await client.call("COMMAND", "DOCS", spec.name));
      expect([spec.name, documented(docs!)]).toEqual([
        spec.name,
        { since: DOCUMENTED.get(spec.name)?.since, group: spec.group },
      ]);
      for (const subcommand of spec.subcommands ?? []) {
        const name = `${spec.name}|${subcommand.name}`;
        if (isNewer(name)) continue;
        const [found] = itemsOf(await client.call("COMMAND", "INFO", name));
        expect([name, ownFacts(subcommand)]).toEqual([name, theirFacts(found!)]);
      }
    }
  } finally {
    await client.close();
    await redis.stop();
  }
});
