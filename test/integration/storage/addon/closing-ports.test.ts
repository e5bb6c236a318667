// A process closes its ports before it ends. Here another process holds its sockets open, as a thread does that waits for a frozen disk.
// test/long/cluster/frozen-disk.test.ts has real servers on such a disk.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { REPOSITORY } from "../../../support/processes/basalt-process";

/** The holder ends with its standard input, and so with the test. */
const PROGRAM = `
  require(${JSON.stringify(join(REPOSITORY, "build/src/storage/addon/index.js"))}).closePortsAtEnd();
  const server = require("node:net").createServer((socket) => {
    require("node:child_process").spawn("cat", { stdio: [3, 1, "ignore", server._handle.fd, socket._handle.fd] });
    eval(process.argv[1]);
  });
  server.listen(0, "127.0.0.1", () => console.log(server.address().port));`;

test.each<readonly [string, readonly unknown[]]>([
  ["process.exit(70)", [70, null]],
  ["throw 1", [1, null]],
  ["process.abort()", [null, "SIGABRT"]],
  ...["SIGHUP", "SIGALRM", "SIGSEGV"].map(
    (name) => [`process.kill(process.pid, "${name}")`, [null, name]] as const,
  ),
])("%s closes ports and connections, but no socket of the parent", async (ending, exit) => {
  const words = ["-c", 'ulimit -c 0; exec "$@"', "sh", process.execPath, "-e", PROGRAM, ending];
  const child = spawn("sh", words, { stdio: ["ignore", "pipe", "ignore", "pipe"] });
  const [output, holderInput] = [child.stdout!, child.stdio[3] as NodeJS.WritableStream];
  try {
    const port = Number(String(await once(output, "data")));
    const client = connect(port, "127.0.0.1").resume();
    expect((await Promise.all([once(child, "exit"), once(client, "close")]))[0]).toEqual(exit);
    await expect(once(connect(port, "127.0.0.1"), "connect")).rejects.toMatchObject({ code: "ECONNREFUSED" });
    holderInput.write("still open");
    expect(String(await once(output, "data"))).toBe("still open");
  } finally {
    holderInput.end();
  }
});
