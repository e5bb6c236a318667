// Compares the twin's ordered rows and their images with a sorted array. Also tests the two reads over whole groups:
// counting headers and searching for garbage.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import {
  collectionTombstoneKey,
  databaseTombstoneKey,
  elementPrefix,
  headerKey,
} from "../../../../../src/storage/engine/keys";
import { Space } from "../../../../../src/storage/engine/row-kinds";
import { OrderedMap } from "../../../../sim/storage/ordered-map";
import type { RowImage } from "../../../../sim/storage/ordered-map";
import { searchGarbage } from "../../../../sim/storage/row-reads";
import type { Garbage, GarbageRequest } from "../../../../../src/storage/engine/types";
import { encodeValueHeader, versionBytes } from "../../../../../src/storage/engine/value-header";

function rowsOf(image: RowImage, lower = "", upper = "\uffff", reverse = false): [string, string][] {
  const rows: [string, string][] = [];
  image.walk(lower, upper, reverse, (key, value) => {
    rows.push([key, value]);
    return true;
  });
  return rows;
}

describe("ordered rows", () => {
  test.each([1, 2, 3, 4, 5, 6])("ordered rows and their images equal a sorted map, seed %i", (seed) => {
    const random = new SeededRandom(seed);
    const map = new OrderedMap();
    let model = new Map<string, string>();
    const images: { image: RowImage; model: Map<string, string> }[] = [];
    const space = 10 ** random.between(1, 4);
    const key = (): string => String(random.below(space)).padStart(5, "0");
    for (let step = 0; step < 6000; step++) {
      const draw = random.fraction();
      if (draw < (step % 2000 < 1200 ? 0.75 : 0.3)) {
        const at = key();
        map.put(at, `${step}`);
        model.set(at, `${step}`);
      } else if (draw < 0.99) {
        const at = key();
        map.delete(at);
        model.delete(at);
      } else {
        const [lower, upper] = [key(), key()];
        map.deleteRange(lower, upper);
        for (const held of model.keys()) if (held >= lower && held < upper) model.delete(held);
      }
      if (step % 300 === 0) {
        images.push({ image: map.image(), model });
        model = new Map(model);
      }
    }
    images.push({ image: map.image(), model });
    for (const { image, model: expected } of images) {
      const sorted = [...expected].sort(([left], [right]) => (left < right ? -1 : 1));
      expect(rowsOf(image)).toEqual(sorted);
      for (let count = 0; count < 20; count++) {
        const [lower, upper] = [key(), key()];
        const within = sorted.filter(([held]) => held >= lower && held < upper);
        expect(rowsOf(image, lower, upper)).toEqual(within);
        expect(rowsOf(image, lower, upper, true)).toEqual(within.slice().reverse());
        expect(image.first(lower, upper)?.key).toBe(within[0]?.[0]);
        expect(image.get(lower)).toBe(expected.get(lower));
      }
    }
  });

  test("rows can be removed completely and written again without changing earlier images", () => {
    const map = new OrderedMap();
    for (let round = 0; round < 3; round++) {
      for (let at = 0; at < 3000; at++) map.put(String(at).padStart(5, "0"), "v");
      const full = map.image();
      if (round === 1) for (let at = 0; at < 3000; at++) map.delete(String(at).padStart(5, "0"));
      else map.deleteRange("", "\uffff");
      expect(rowsOf(map.image())).toEqual([]);
      expect(rowsOf(full)).toHaveLength(3000);
    }
  });
});

const PREFIX = "\0\0\0\x01";
const NOW = 5000;

class Rows {
  readonly map = new OrderedMap();

  put(key: string, value = ""): this {
    this.map.put(PREFIX + key, value);
    return this;
  }

  header(db: number, userKey: string, version: number, expiryMs = 0): this {
    const fields = {
      type: 2,
      encoding: 2,
      expiryMs,
      versionMs: version,
      versionCounter: 0,
      length: 1,
      rest: "",
    };
    return this.put(headerKey(db, userKey), encodeValueHeader(fields));
  }

  elements(db: number, userKey: string, version: number, count = 1): this {
    for (let at = 0; at < count; at++) this.put(elements(db, userKey, version) + `field${at}`, "v");
    return this;
  }

  search(request: Partial<GarbageRequest> = {}): Garbage {
    const whole = { from: undefined, maxRows: 1000, databases: [0], ...request };
    return searchGarbage(this.map.image(), PREFIX, whole);
  }

  /** Makes a whole pass in pages of `maxRows`. */
  pass(maxRows: number): Omit<Garbage, "next"> {
    const all = {
      orphans: [] as string[],
      databases: [] as number[],
      rowsExamined: 0,
    };
    for (let from: string | undefined; ;) {
      const page = this.search({ from, maxRows });
      all.orphans.push(...page.orphans);
      for (const db of page.databases) if (!all.databases.includes(db)) all.databases.push(db);
      expect(page.rowsExamined).toBeLessThanOrEqual(maxRows);
      all.rowsExamined += page.rowsExamined;
      if (page.next === undefined) return all;
      from = page.next;
    }
  }
}

function elements(db: number, userKey: string, version: number): string {
  return elementPrefix(db, userKey, versionBytes(version, 0));
}

describe("garbage", () => {
  test("an empty group has no garbage, even if another group has some", () => {
    const rows = new Rows();
    rows.map.put("\0\0\0\x02" + elements(0, "other", 1), "v");
    expect(rows.search()).toEqual({
      orphans: [],
      databases: [],
      next: undefined,
      rowsExamined: 0,
    });
  });

  test("elements whose header is missing or has another version are orphans, and each prefix counts as one row", () => {
    const rows = new Rows().header(0, "live", 7).elements(0, "live", 7, 50).elements(0, "live", 6, 50);
    rows.elements(0, "gone", 3, 50);
    const expected = [elements(0, "live", 6), elements(0, "gone", 3)].sort();
    expect(rows.search()).toMatchObject({ orphans: expected, rowsExamined: 4 });
  });

  test("a database that no longer exists is named once, whatever it holds", () => {
    const rows = new Rows().header(3, "a", 1).header(3, "b", 1, 1).elements(3, "c", 1, 9).header(0, "d", 1);
    rows
      .header(0xffff_ffff, "e", 1)
      .put(databaseTombstoneKey(9), "\x01")
      .put(databaseTombstoneKey(0), "\x01");
    expect(rows.search()).toEqual({
      orphans: [],
      databases: [9, 3, 0xffff_ffff],
      next: undefined,
      rowsExamined: 6,
    });
  });

  test("tombstones are examined first, and lead only to keys that are not live", () => {
    const rows = new Rows().header(0, "live", 7).elements(0, "live", 6).header(0, "old", 1, 1);
    rows
      .put(collectionTombstoneKey(elements(0, "live", 6)))
      .put(collectionTombstoneKey(elements(0, "live", 7)));
    rows.put(collectionTombstoneKey(elements(0, "empty", 1)));
    const { orphans } = rows.search({ maxRows: 3 });
    expect(orphans.toSorted()).toEqual([elements(0, "live", 6), elements(0, "empty", 1)].sort());
    expect(rows.search({ maxRows: 3 }).next!.charCodeAt(0)).toBe(Space.header);
  });

  test("pages of any size add up to the same result as a single pass", () => {
    const random = new SeededRandom(8);
    const rows = new Rows();
    for (let count = 0; count < 300; count++) {
      const db = random.pick([0, 0, 0, 1, 2]);
      const userKey = `k${random.below(60)}`;
      const version = random.between(1, 3);
      const draw = random.below(4);
      if (draw === 0) rows.header(db, userKey, version, random.pick([0, NOW, NOW + 1]));
      else if (draw === 1) rows.put(collectionTombstoneKey(elements(db, userKey, version)));
      else rows.elements(db, userKey, version, random.between(1, 3));
    }
    const whole = rows.pass(100_000);
    expect(whole.orphans.length).toBeGreaterThan(10);
    expect(whole.databases.toSorted()).toEqual([1, 2]);
    for (const maxRows of [1, 2, 7, 50]) expect(rows.pass(maxRows)).toEqual(whole);
  });
});
