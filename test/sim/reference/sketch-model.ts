// A plain model of the commands on one filter or sketch. The workload has so few items that these make no error. So each is a table of the
// items' counts. The items of a t-digest are its observations.
import { REFUSED } from "./json-model";
import type { ModelReply } from "./json-model";

/** The reply of TYPE, by the beginning of a command's name. */
export const SKETCH_TYPES = {
  BF: "MBbloom--",
  CF: "MBbloomCF",
  CMS: "CMSk-TYPE",
  TOPK: "TopK-TYPE",
  TDIGEST: "TDIS-TYPE",
} as const;
export type SketchFamily = keyof typeof SKETCH_TYPES;

export const SKETCH_FAMILIES = Object.keys(SKETCH_TYPES) as SketchFamily[];

/** Undefined if the key does not exist. */
export type Counts = ReadonlyMap<string, string> | undefined;

export interface SketchOutcome {
  readonly reply: ModelReply;
  /** The old table itself, if nothing is written. */
  readonly counts: Counts;
}

export function runOnSketch(old: Counts, [name = "", , ...rest]: readonly string[]): SketchOutcome {
  const counts = new Map(old);
  const countOf = (item: string): number => Number(counts.get(item) ?? 0);
  const add = (item: string, amount: number): number =>
    Number(counts.set(item, String(countOf(item) + amount)).get(item));
  const read = (reply: ModelReply): SketchOutcome => ({ reply, counts: old });
  switch (name) {
    case "BF.MEXISTS":
    case "CF.MEXISTS":
      return read(rest.map(countOf));
    case "BF.INSERT":
    case "CF.INSERTNX": {
      const reply = rest
        .slice(rest.indexOf("ITEMS") + 1)
        .map((item) => (counts.has(item) ? 0 : add(item, 1)));
      return reply.includes(1) ? { reply, counts } : read(reply);
    }
    case "CMS.INITBYDIM":
    case "TOPK.RESERVE":
    case "TDIGEST.CREATE":
      return old === undefined ? { reply: "OK", counts } : read(REFUSED);
  }
  if (old === undefined) return read(REFUSED);
  switch (name) {
    case "CF.DEL":
      return counts.delete(rest[0]!) ? { reply: 1, counts } : read(0);
    case "CMS.QUERY":
    case "TOPK.COUNT":
      return read(rest.map(countOf));
    case "TOPK.QUERY":
      return read(rest.map((item) => Number(counts.has(item))));
    case "CMS.INCRBY":
    case "TOPK.INCRBY": {
      const count = add(rest[0]!, Number(rest[1]));
      return { reply: [name === "CMS.INCRBY" ? count : null], counts };
    }
    case "TDIGEST.ADD":
      for (const observation of rest) add(observation, 1);
      return { reply: "OK", counts };
    case "TDIGEST.MAX":
      return read([...counts.keys()].sort().at(-1) ?? "nan");
    default:
      throw new Error(`the model knows no command ${name}`);
  }
}
