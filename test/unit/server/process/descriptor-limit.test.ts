// Tests how many clients the limit on open files allows, after the storage's table files have their share.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import {
  apiConnectionsWithin,
  clientsWithin,
  openFilesLimit,
  tablesIn,
} from "../../../../src/server/process/descriptor-limit";

test("the limit on open files is read from the process, and an unreadable limit counts as unknown", () => {
  expect(openFilesLimit()).toBeGreaterThan(0);
  const line = (soft: string): string =>
    `Limit                     Soft Limit\nMax open files            ${soft}   4096   files\n`;
  expect(openFilesLimit(() => line("1024"))).toBe(1024);
  expect(openFilesLimit(() => line("unlimited"))).toBeUndefined();
  expect(openFilesLimit(() => "")).toBeUndefined();
  expect(
    openFilesLimit(() => {
      throw new Error("no such file");
    }),
  ).toBeUndefined();
});

test("clients get the descriptors that the storage leaves, but at least a quarter of the limit and never more than configured", () => {
  expect(clientsWithin(undefined, 0, 10_000)).toBe(10_000);
  expect(clientsWithin(1_048_576, 3000, 10_000)).toBe(10_000);
  expect(clientsWithin(4096, 0, 10_000)).toBe(3584);
  expect(clientsWithin(4096, 1000, 10_000)).toBe(1584);
  expect(clientsWithin(4096, 5000, 10_000)).toBe(1024);
  expect(clientsWithin(256, 0, 10_000)).toBe(64);
  expect(clientsWithin(3, 0, 10_000)).toBe(1);
  expect(clientsWithin(4096, 0, 100)).toBe(100);
});

test("only table files are counted, and a missing directory has none", () => {
  const directory = mkdtempSync(join(tmpdir(), "basalt-tables-"));
  expect(tablesIn(directory)).toBe(0);
  mkdirSync(join(directory, "data"));
  for (const name of ["000001.sst", "000002.sst", "MANIFEST-000003"])
    writeFileSync(join(directory, "data", name), "");
  expect(tablesIn(directory)).toBe(2);
  rmSync(directory, { recursive: true });
});

test("the ports of other APIs get the descriptors that Redis leaves, but always a few", () => {
  const limits = [undefined, 1_000_000, 12_512, 10_512];
  expect(limits.map((limit) => apiConnectionsWithin(limit, 0, 10_000))).toEqual([10_000, 10_000, 2000, 64]);
});

test("the restore of a table fails without ending the node if no descriptor is left for its process", () => {
  const script = `
    const { readArchivedItems } = require(${JSON.stringify(require.resolve("../../../../src/server/process/archived-items"))});
    const { closeSync, openSync } = require("node:fs");
    const files = [];
    require("node:assert").throws(() => { for (;;) files.push(openSync("/dev/null")); });
    closeSync(files.pop());
    readArchivedItems({ target: "absent", endpoint: "", keyFile: "" }, "table", 0, new AbortController().signal).next().catch(({ code }) => {
      for (const file of files) closeSync(file);
      console.log(code);
    });`;
  expect(
    spawnSync("prlimit", ["--nofile=100", process.execPath, "-e", script], { encoding: "utf8" }),
  ).toMatchObject({ status: 0, stdout: "EMFILE\n", stderr: "" });
});
