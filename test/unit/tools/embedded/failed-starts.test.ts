// A start that lacks a folder or a program says so, and does not wait forever.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { Server } from "node:net";
import { Background } from "../../../../src/tools/embedded/background";
import { TemporaryFolder } from "../../../../src/tools/embedded/temporary-folder";
import { ReservedPorts } from "../../../../src/tools/embedded/reserved-ports";
import { settingsOf } from "../../../../src/tools/embedded/options";
import { NodeProcess } from "../../../../src/tools/embedded/node-process";

const ABSENT = join(__dirname, "absent");

test("a program that is missing ends with the reason", async () => {
  const background = new Background(spawn(ABSENT));
  expect(await background.waitFor(background.ended)).toMatchObject({ code: "ENOENT" });
});

test("a TMPDIR that is missing is named", async () => {
  process.env["TMPDIR"] = ABSENT;
  await expect(TemporaryFolder.make()).rejects.toThrow(/^Basalt has no temporary folder: .*absent/);
});

test.each([
  ["EADDRINUSE", "fulfilled"],
  ["EACCES", "rejected"],
])("after %s, the search for a port is %s", async (code, status) => {
  jest.spyOn(Server.prototype, "listen").mockImplementationOnce(function (this: Server) {
    this.emit("error", Object.assign(new Error(code), { code }));
    return this;
  });
  const ports = new ReservedPorts();
  expect(await Promise.allSettled([ports.take("127.0.0.1")])).toMatchObject([{ status }]);
  ports.release();
});

test("without a function for the log, its lines go to standard error", () => {
  const write = jest.spyOn(process.stderr, "write").mockReturnValueOnce(true);
  settingsOf({ logLevel: "info" }).log("line");
  expect(write.mock.calls).toEqual([["line\n"]]);
});

test("a node that does not stop in time is killed", async () => {
  const node = new NodeProcess({
    name: "Basalt",
    workingDirectory: __dirname,
    heldPipe: undefined,
    log: jest.fn(),
    crashed: jest.fn(),
  });
  jest.spyOn(process, "kill").mockReturnValueOnce(true);
  const timers = jest.spyOn(globalThis, "setTimeout");
  const stopped = node.stop();
  timers.mock.calls[0]![0]();
  await stopped;
  expect([node.state, node["child"].signalCode]).toEqual(["down", "SIGKILL"]);
});
