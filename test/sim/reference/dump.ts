// What a dump file must hold, as a text. Keys and fields with a time to live are left out, because a dump does not tell at which time it has judged them.
import { TIME_SERIES } from "./series";
import { SKETCH_TYPES } from "./sketch-model";
import { keysOnly, libraryVersion } from "./scripts";
import type { State, Value } from "./state";

export interface DumpedKey {
  /** "database/key". */
  readonly name: string;
  /** The elements of a list, in their order. Other elements are sorted. */
  readonly elements: readonly string[];
}

export function dumpText(library: string | undefined, keys: readonly DumpedKey[]): string {
  const texts = keys
    .filter(({ elements }) => elements.length > 0)
    .map(({ name, elements }) => `${name}=${elements.join(",")}`);
  return [`library=${library ?? ""}`, ...texts.sort()].join(" ");
}

export function dumpOf(state: State): string {
  const lasting = [...keysOnly(state).values].filter(([, { expiryMs }]) => expiryMs === 0);
  const keys = lasting.map(([name, value]) => ({ name, elements: elementsOf(value) }));
  return dumpText(libraryVersion(state), keys);
}

function elementsOf(value: Value): readonly string[] {
  if (value.type === "string") return [value.value];
  if (value.type === "list") return value.items;
  if (value.type === "stream") return ["stream"];
  if ([...Object.values<string>(SKETCH_TYPES), TIME_SERIES].includes(value.type)) return ["sketch"];
  const lasting = [...value.fields].filter(([name]) => value.times?.has(name) !== true);
  return lasting.map(([name, text]) => `${name}:${text}`).sort();
}
