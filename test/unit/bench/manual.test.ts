// Tests the plan of `npm run bench -- manual`, and how it keeps its results.
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EXTRAS, PARTS, wordsOf } from "../../../bench/manual/parts";
import type { PartName } from "../../../bench/manual/parts";
import { savePart } from "../../../bench/manual/sections";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-manual-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function save(
  name: PartName,
  text: string,
  ratios: Record<string, number> = {},
  commit = "9a3b095",
): Set<PartName> {
  const environment = {
    startedAt: "2026-11-21T08:00:00Z",
    commit,
    modified: false,
    command: "",
    machine: "a CPU",
  };
  return savePart(directory, name, { format: 2, environment, text, ratios, samples: {} });
}

const read = (file: string): string => readFileSync(join(directory, file), "utf8");

test("all parts together write at most eight reports, and the usual ones fit into 55 minutes", () => {
  const names = Object.keys(PARTS) as PartName[];
  for (const name of names) save(name, name);
  expect(readdirSync(directory).filter((file) => file.endsWith(".md")).length).toBeLessThanOrEqual(8);
  const usual = names.filter((name) => !EXTRAS.includes(name));
  expect(usual.reduce((sum, name) => sum + PARTS[name].seconds, 0)).toBeLessThanOrEqual(55 * 60);
});

test("a part that runs again replaces only its own section and its own bars", () => {
  save("ordered", "first\n\ntry", { "RawPut against etcd": 1.11 });
  save("cluster", "three\n\nnodes", { "SET, against Redis": 1.666 });
  const missing = save("ordered", "second try", { "RawPut against etcd": 1.22, "RawGet against etcd": 2 });
  const page = read("2026-11-21-9a3b095-cluster.md");
  expect(page).toMatch(/\n\nthree\n\nnodes\n\n<!-- part ordered[^]*\n\nsecond try\n$/);
  expect(page).not.toContain("first");
  expect(read("peers.svg").match(/(?<=>)\d\.\d\d(?=<)/g)).toEqual(["1.67", "1.22", "2.00"]);
  expect([missing.has("cluster"), missing.has("ordered")]).toEqual([true, false]);
});

test("figures of another commit are never mixed in", () => {
  save("cluster", "old", { "SET, against Redis": 1.66 }, "1234567");
  save("ordered", "new");
  expect(readdirSync(directory).sort()).toEqual(["2026-11-21-9a3b095-cluster.md", "peers.svg"]);
  expect(read("2026-11-21-9a3b095-cluster.md") + read("peers.svg")).not.toMatch(/\bold\b|1\.66/);
});

test("the tiny form replaces flags by name, and keeps the others", () => {
  const part = {
    ...PARTS.feed,
    command: "feed --values --rounds 3 --shards 2",
    tiny: "--rounds 1 --seconds 1",
  };
  expect(wordsOf(part, true).join(" ")).toBe("feed --values --shards 2 --rounds 1 --seconds 1");
});
