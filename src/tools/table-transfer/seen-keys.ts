// Finds items that have the same key, and so would replace each other.
//
// An export can have more keys than a Map can hold. So this is a hash table with open addressing, whose slots have four words: 96 bits of a digest
// of the key, and 32 bits of a digest of the item.
import { createHash } from "node:crypto";
import { DynamoError, canonicalNumber } from "../../protocols/dynamodb/store/index";
import type { TableKey } from "./table-key";

const SLOT_WORDS = 4;
const KEY_WORDS = 3;
const MAX_LOAD = 0.75;

/** The values of an item's key, in one spelling: 1.0 and 1 are the same number. undefined if the table will refuse the key. */
export function keyValuesOf(item: object, { primary }: TableKey): string[] | undefined {
  const attributes = item as Readonly<Record<string, Readonly<Record<string, unknown>> | null | undefined>>;
  const values = primary.flatMap(({ name, type }) => canonical(attributes[name]?.[type], type) ?? []);
  return values.length === primary.length ? values : undefined;
}

function canonical(value: unknown, type: string): string | undefined {
  if (typeof value !== "string" || value === "") return undefined;
  if (type !== "N") return type === "B" ? Buffer.from(value, "base64").toString("base64") : value;
  try {
    return canonicalNumber(value);
  } catch (error) {
    if (!(error instanceof DynamoError)) throw error;
    return undefined;
  }
}

export class SeenKeys {
  private slots = new Uint32Array(1024 * SLOT_WORDS);
  private used = 0;

  /** "repeated" means that an equal item came before, and "conflict" that another item with this key did. */
  add(key: readonly string[], item: object): "new" | "repeated" | "conflict" {
    const [ofKey, ofItem] = [digestOf(key), digestOf(item)];
    // A slot whose last word is 0 is free.
    const content = ofItem.readUInt32LE() || 1;
    const entry = Uint32Array.of(
      ofKey.readUInt32LE(0),
      ofKey.readUInt32LE(4),
      ofKey.readUInt32LE(8),
      content,
    );
    const at = this.placeOf(entry);
    const earlier = this.slots[at + KEY_WORDS];
    if (earlier !== 0) return earlier === content ? "repeated" : "conflict";
    this.slots.set(entry, at);
    if (++this.used * SLOT_WORDS > this.slots.length * MAX_LOAD) this.grow();
    return "new";
  }

  /** The slot that has this key, or else the free one where it belongs. */
  private placeOf(entry: Uint32Array): number {
    const { slots } = this;
    for (let at = (entry[0]! * SLOT_WORDS) % slots.length; ; at = (at + SLOT_WORDS) % slots.length) {
      if (slots[at + KEY_WORDS] === 0) return at;
      if (slots[at] === entry[0] && slots[at + 1] === entry[1] && slots[at + 2] === entry[2]) return at;
    }
  }

  private grow(): void {
    const old = this.slots;
    this.slots = new Uint32Array(2 * old.length);
    for (let at = 0; at < old.length; at += SLOT_WORDS) {
      const entry = old.subarray(at, at + SLOT_WORDS);
      if (entry[KEY_WORDS] !== 0) this.slots.set(entry, this.placeOf(entry));
    }
  }
}

function digestOf(value: object): Buffer {
  return createHash("sha256").update(JSON.stringify(value)).digest();
}
