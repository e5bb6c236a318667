// A node that starts in the middle of a repair deletes its files only if the cluster has released it.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BasaltError } from "../../../../src/base/primitives/index";
import { Repair } from "../../../../src/server/process/disks/repair";
import { ProcessRestart } from "../../../../src/server/process/disks/process-restart";
import { createLogger } from "../../../../src/base/observability/index";
import type { RepairStage } from "../../../../src/cluster/control/index";
import { MemberDirectory } from "../../../../src/server/process/disks/member-directory";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

let directory: ReturnType<typeof temporaryDirectory>;
const filesIn = (folder: string): string[] => readdirSync(join(directory.path, folder));

afterEach(() => directory.remove());

function repairAt(stage: RepairStage): Repair {
  directory = temporaryDirectory("repair");
  jest.spyOn(ProcessRestart.prototype, "watchSignals").mockImplementation(() => undefined);
  for (const folder of ["data", "log"]) {
    mkdirSync(join(directory.path, folder));
    writeFileSync(join(directory.path, folder, "old"), "");
  }
  const damage = { stage, reason: "A table is damaged.", stops: 1 };
  new MemberDirectory(directory.path).write({
    node: 1,
    incarnation: 7,
    clusterId: "c",
    addresses: ["n2:1"],
    damage,
  });
  const config = { dataDir: directory.path, nodeId: 1 };
  return new Repair({
    config,
    logger: createLogger("silent"),
    whileWaiting: () => Promise.resolve(false),
  } as never);
}

test("a released node empties its directory before it opens it, and keeps its log aside", async () => {
  const repair = repairAt("released");
  expect(await repair.open(() => ({ found: filesIn("data") }) as never)).toEqual({ found: [] });
  expect([filesIn("log/damaged"), repair.returnsTo]).toEqual([["old"], ["n2:1"]]);
});

test.each([
  ["STORAGE_CORRUPT", "fulfilled"],
  ["STORAGE_FAILED", "rejected"],
])("if damaged files close with %s, the start is %s", async (code, status) => {
  const storage = {
    incarnation: 7,
    close: () => Promise.reject(new BasaltError(code, "It cannot be closed.")),
  };
  expect(await Promise.allSettled([repairAt("found").open(() => storage as never)])).toMatchObject([
    { status },
  ]);
  expect(existsSync(join(directory.path, "data/old"))).toBe(true);
});
