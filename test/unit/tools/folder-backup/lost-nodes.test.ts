// Backups and restores whose node fails in the middle.
import { readdirSync } from "node:fs";
import { BasaltError } from "../../../../src/base/primitives/index";
import {
  checkedManifest,
  chunksOf,
  restoreBackup,
  takeBackup,
} from "../../../../src/tools/folder-backup/index";
import { BareCluster } from "../../../sim/recovery/bare-cluster";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory("lost-nodes");
});
afterEach(() => directory.remove());

/** Simulated time passes only during a call, so the tools can use real files in between. */
async function newNode(failing: string[]) {
  const cluster = new BareCluster({ nodes: 1, config: { shards: 1 } });
  await cluster.run(() => cluster.found());
  const call = (name: string, request: object): Promise<unknown> =>
    failing.includes(name)
      ? Promise.reject(new BasaltError("UNAVAILABLE", `No answer to ${name}.`))
      : cluster.run(() => cluster.ask(cluster.member(1).address, name as never, request as never));
  const folder = directory.path;
  const send = (name: string, request: object, chunk: object) =>
    call(name, { ...request, chunk: { ...chunk, isUploaded: false } });
  return {
    redis: (line: string) => cluster.run(() => cluster.send(cluster.member(1), line)),
    backUp: () =>
      takeBackup({
        client: { call: (_: string, name: string, request: object) => call(name, request) } as never,
        address: "",
        folder,
        written: jest.fn(),
      }),
    restore: async () =>
      restoreBackup({
        client: { connect: jest.fn(), call, send } as never,
        manifest: await checkedManifest(folder, jest.fn()),
        chunksOf: (file) => chunksOf(folder, file),
        sent: jest.fn(),
      }),
  };
}

test("a backup that fails gives the first reason, and leaves its folder empty", async () => {
  await expect((await newNode(["readBackup", "endBackup"])).backUp()).rejects.toThrow(
    "No answer to readBackup.",
  );
  expect(readdirSync(directory.path)).toEqual([]);
});

test.each(["loadRows", "sumRows", "finishRestore"])(
  "a restore that fails at %s says so, and can be repeated",
  async (name) => {
    const failing = ["endBackup", name];
    const [source, target] = [await newNode(failing), await newNode(failing)];
    await source.redis("SET key value");
    await source.backUp();
    await expect(target.restore()).rejects.toThrow(`No answer to ${name}. The cluster serves no keys until`);
    failing.pop();
    await target.restore();
    expect(await target.redis("GET key")).toBe("value");
  },
);
