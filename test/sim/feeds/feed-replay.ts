// Replays the entries of a feed with values, as a consumer that keeps a copy would. Throws at the first entry that cannot follow the earlier ones.
import { assert } from "../../../src/base/primitives/index";

export type Entry = Readonly<Partial<Record<string, string>>> & { readonly id: string };

/** From the reply of XRANGE, or that of XREADGROUP for one stream. */
export function entriesOf(reply: unknown): Entry[] {
  return (reply as [string, string[]][]).map(([id, words]) => {
    const entry: Record<string, string> = {};
    for (let at = 0; at < words.length; at += 2) entry[words[at]!] = words[at + 1]!;
    return { ...entry, id };
  });
}

/** A list is only pushed to, and stands here as its length: a long one has no value. */
export class FeedReplay {
  readonly databases = Array.from({ length: 16 }, () => new Map<string, string>());
  private readonly expiries = new Map(this.databases.map((keys) => [keys, new Map<string, number>()]));
  private count = 0;

  apply(entry: Entry): void {
    const { databases } = this;
    const { id, event, db, other, key, type, value } = entry;
    assert(Number(id.split("-")[1]) === ++this.count, `entry ${this.count} has its number, not ${id}`);
    assert(event !== "gap", `a feed has no gap: ${JSON.stringify(entry)}`);
    const keys = databases[Number(db)];
    if (event === "flushall") for (const each of databases) each.clear();
    else if (event === "flushdb") keys!.clear();
    else if (event === "swapdb")
      [databases[Number(db)], databases[Number(other)]] = [databases[Number(other)]!, keys!];
    else if (key !== undefined) {
      const before = keys!.get(key);
      // A write may replace an expired key that has not been deleted yet.
      const hasExpired = (this.expiries.get(keys!)?.get(key) ?? Infinity) <= Number(entry.time);
      const follows = (old: string | undefined): boolean => isNextStep(entry, old);
      assert(
        follows(before) || (hasExpired && follows(undefined)),
        `an entry follows from the earlier ones: ${JSON.stringify(entry)} after ${before}`,
      );
      this.expiries.get(keys!)!.set(key, Number(entry.expires ?? Infinity));
      if (type === "none") keys!.delete(key);
      else keys!.set(key, type === "list" ? String(Number(keys!.get(key) ?? 0) + 1) : value!);
    }
  }
}

/** An entry that is missing, repeated, misplaced or of a lost write breaks these chains. */
function isNextStep({ event, type, value }: Entry, before: string | undefined): boolean {
  if (type === "none") return before !== undefined;
  if (event === "incr") return Number(value) === Number(before ?? 0) + 1;
  if (event === "append") return value!.replace(/<\d+>$/, "") === (before ?? "");
  if (event === "pexpire") return value === before;
  return (
    type !== "list" ||
    value === undefined ||
    (JSON.parse(value) as string[]).length === Number(before ?? 0) + 1
  );
}
