// DynamoDB items in DynamoDB's own JSON, which loses no digit and no type, and the statements that change them.
import type { Statement } from "../../../client/index";

export type TypedValue = Readonly<Record<string, unknown>>;
export type Item = Readonly<Record<string, TypedValue>>;

/** For a table's cell. A number stays text if JavaScript would round it. */
export function plainOf(value: TypedValue): unknown {
  const [type, content] = Object.entries(value)[0]!;
  if (type === "N") return String(Number(content)) === content ? Number(content) : content;
  if (type === "B") return { base64: content };
  if (type === "L") return (content as TypedValue[]).map(plainOf);
  if (type === "M")
    return Object.fromEntries(Object.entries(content as Item).map(([name, each]) => [name, plainOf(each)]));
  if (type === "NS" || type === "BS")
    return (content as string[]).map((each) => plainOf({ [type[0]!]: each }));
  return type === "NULL" ? null : content;
}

/** A line for each attribute. */
export function textOfItem(item: Item): string {
  const lines = Object.entries(item).map(
    ([name, value]) => `  ${JSON.stringify(name)}: ${JSON.stringify(value)}`,
  );
  return `{\n${lines.join(",\n")}\n}`;
}

export function deletionOf(table: string, keys: readonly string[], item: Item): Statement {
  const where = keys.map((name) => `${quoted(name)} = ?`).join(" AND ");
  return { query: `DELETE FROM ${quoted(table)} WHERE ${where}`, params: keys.map((name) => item[name]!) };
}

/** Writes the attributes that differ, on the condition that they are still as they were. undefined if none does. Throws if the text is unfit. */
export function updateOf(
  table: string,
  keys: readonly string[],
  item: Item,
  text: string,
): Statement | undefined {
  const [before, after] = [new Map(Object.entries(item)), attributesIn(text)];
  const differs = (name: string): boolean =>
    JSON.stringify(before.get(name)) !== JSON.stringify(after.get(name));
  const key = keys.find(differs);
  if (key !== undefined) throw new Error(`${key} is a part of the item's key, so it cannot change.`);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(differs);
  if (changed.length === 0) return undefined;
  const actions = changed.map((name) =>
    after.has(name) ? `SET ${quoted(name)} = ?` : `REMOVE ${quoted(name)}`,
  );
  const tested = [...keys, ...changed];
  const tests = tested.map((name) => `${quoted(name)} ${before.has(name) ? "= ?" : "IS MISSING"}`);
  return {
    query: `UPDATE ${quoted(table)} ${actions.join(" ")} WHERE ${tests.join(" AND ")}`,
    params: [...changed.map((name) => after.get(name)), ...tested.map((name) => before.get(name))].filter(
      (value) => value !== undefined,
    ),
  };
}

function attributesIn(text: string): ReadonlyMap<string, TypedValue> {
  let item: unknown;
  try {
    item = JSON.parse(text);
  } catch (error) {
    throw new Error(`This is not valid JSON: ${(error as Error).message}`, { cause: error });
  }
  const isObject = (json: unknown): json is Item =>
    typeof json === "object" && json !== null && !Array.isArray(json);
  if (!isObject(item)) throw new Error("An item is a JSON object.");
  const untyped = Object.entries(item).find(([, value]) => !isObject(value))?.[0];
  if (untyped !== undefined)
    throw new Error(`${untyped} needs a type, as in { "S": "text" } or { "N": "7" }.`);
  return new Map(Object.entries(item));
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
