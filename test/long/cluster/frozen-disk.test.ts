// A server whose threads wait for a frozen file system cannot end. Its ports and connections must close all the same.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { join } from "node:path";
import { eventually, pause } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { ThinDisk } from "../../support/processes/thin-disk";

const { isPossible } = ThinDisk;
if (!isPossible) process.stdout.write("frozen disks are not tested: only root may use loop devices\n");
const testIfPossible = isPossible ? test : test.skip;

const ALL_PORTS = ["kv", "dynamodb", "router", "manager"].flatMap((name) => [`--${name}-port`, "0"]);

/** The ports on which a process and its children listen. */
function portsOf(pid: number): number[] {
  const pids = [String(pid), ...readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1").split(" ")];
  const lines = execFileSync("ss", ["-Hltnp"], { encoding: "latin1" }).split("\n");
  const own = lines.filter((line) => pids.some((each) => line.includes(`pid=${each},`)));
  return own.map((line) => Number(/:(\d+) /.exec(line)![1]));
}

function open(port: number): Promise<Socket | undefined> {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  return once(socket.resume(), "connect").then(
    () => socket,
    () => undefined,
  );
}

/** Freezes the disk of node 3, which also has its log. Then `end` must close everything within `limitMs`. */
async function closesPorts(
  cores: number,
  limitMs: number,
  end: (server: BasaltProcess) => Promise<void>,
): Promise<void> {
  const directory = temporaryDirectory("frozen");
  const pool = join(directory.path, "3");
  mkdirSync(pool);
  const disk = await ThinDisk.create(pool, 900);
  const servers: BasaltProcess[] = [];
  try {
    const members = [];
    for (const node of [1, 2, 3]) members.push(`${node}=127.0.0.1:${await freePort()}`);
    const common = ["--cluster", members.join(), "--memory", "1GiB", "--min-free-disk", "0", ...ALL_PORTS];
    const start = async (node: number) =>
      BasaltProcess.start({
        directory: join(node === 3 ? disk.directory : join(directory.path, String(node)), "data"),
        flags: [...common, "--node-id", String(node), ...(node === 3 ? ["--cores", String(cores)] : [])],
        metricsPort: "0",
        launcher: node === 3 ? [...disk.launcher, "sh", "-c", 'exec "$@" 2>"$0/errors"', disk.directory] : [],
        spawned: (server) => servers.push(server),
      });
    const [first, , third] = await Promise.all([1, 2, 3].map(start));
    const client = await RedisClient.connect(first!.redisPort);
    await eventually(
      60_000,
      "there is no leader",
      async () => (await client.send("SET", "a", "1")) === "OK" || undefined,
    );
    await eventually(
      60_000,
      "a core is missing",
      () => cores === 1 || third!.output.split("a core has started").length > cores || undefined,
    );
    await pause(3000);
    const ports = portsOf(third!.pid);
    expect(ports.length).toBeGreaterThanOrEqual(7);

    await disk.freeze();
    expect(await client.send("SET", "a", "2")).toBe("OK");
    await pause(2000);
    const sockets = await Promise.all(ports.map(open));
    await end(third!);
    let left: number[] = [];
    const areClosed = async () => {
      const again = await Promise.all(ports.map(open));
      for (const socket of again) socket?.destroy();
      left = ports.filter((_, at) => again[at] !== undefined || sockets[at]?.closed === false);
      return left.length === 0 || pause(500).then(() => undefined);
    };
    await eventually(limitMs, "ports are open", areClosed).catch((cause: unknown) => {
      throw new Error(
        `${left.join()} of ${JSON.stringify(third!.ports)} are open\n${third!.output.slice(-3000)}`,
        { cause },
      );
    });
    // Otherwise the kernel has closed them, and the test proves nothing.
    expect(execFileSync("ps", ["-eLo", "stat"], { encoding: "latin1" })).toMatch(/^D/m);
    await client.close();
  } finally {
    disk.remove();
    await Promise.all(servers.map((server) => server.kill()));
    await disk.removed();
    directory.remove();
  }
}

describe.each([1, 2])("with %d cores, the ports close", (cores) => {
  testIfPossible("when the node gives up", () => closesPorts(cores, 80_000, () => Promise.resolve()));

  testIfPossible("after SIGTERM", () =>
    closesPorts(cores, 30_000, async (server) => server.signal("SIGTERM")),
  );

  testIfPossible("after a second signal", () =>
    closesPorts(cores, 2000, async (server) => {
      server.signal("SIGTERM");
      await pause(600);
      server.signal("SIGINT");
    }),
  );

  testIfPossible("after SIGHUP", () => closesPorts(cores, 2000, async (server) => server.signal("SIGHUP")));
});
