// Reads an export once before anything is changed. It must be whole, and no item may replace another.
import type { BasaltError } from "../../base/primitives/index";
import { badOption } from "../../base/config/index";
import { count } from "../terminal/index";
import type { ProgressLine } from "../terminal/index";
import { itemsOf } from "./export-files";
import type { Export } from "./export-files";
import { SeenKeys, keyValuesOf } from "./seen-keys";
import { keyText } from "./table-key";
import type { TableKey } from "./table-key";

/** Returns the number of items. Throws BasaltError BAD_OPTION. */
export async function checkExport(found: Export, key: TableKey, progress: ProgressLine): Promise<number> {
  const seen = new SeenKeys();
  const counts = { new: 0, repeated: 0, conflict: 0, keyless: 0 };
  let [items, bytes] = [0, 0];
  let firstConflict: string | undefined;
  let firstKeyless: string | undefined;
  const listener = {
    read: (more: number) => {
      bytes += more;
    },
    warn: (sentence: string) => progress.say(sentence),
  };
  for await (const { item, place } of itemsOf(found, key, listener)) {
    const values = keyValuesOf(item, key);
    const outcome = values === undefined ? "keyless" : seen.add(values, item);
    counts[outcome]++;
    if (outcome === "conflict") firstConflict ??= `${place}, with ${JSON.stringify(values).slice(1, -1)}`;
    if (outcome === "keyless") firstKeyless ??= `${place}, has ${attributesText(item)}`;
    items++;
    progress.show(bytes / found.bytes, () => `checked ${count(items)} items`);
  }
  if ((found.items ?? items) !== items)
    throw refused(`The manifest counts ${count(found.items!)} items, but the files have ${count(items)}.`);
  if (firstKeyless !== undefined && counts.keyless === items)
    throw refused(`No item has the key ${keyText(key)}. The first, at ${firstKeyless}.`);
  if (firstConflict !== undefined) {
    const advice = key.primary.length === 1 ? " Does the table need a sort key, as in --key id:S,day:N?" : "";
    throw refused(
      `${count(counts.conflict)} of ${count(items)} items would replace another item with the same key ${keyText(key)}. The first is at ${firstConflict}.${advice}`,
    );
  }
  if (counts.repeated > 0)
    progress.say(`${count(counts.repeated)} items are exact copies of others. The table gets each once.`);
  return items;
}

function attributesText(item: object): string {
  const typed = Object.entries(item).map(
    ([name, value]) => `${name}:${Object.keys((value ?? {}) as object).join()}`,
  );
  return typed.join(", ").slice(0, 300);
}

function refused(sentence: string): BasaltError {
  return badOption(`${sentence} Nothing was changed.`);
}
