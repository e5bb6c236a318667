// Real servers with --rejoin. test/unit/cluster/control/start/volumes.test.ts has the dangerous schedules.
import { childrenOf } from "../../../../bench/measure/process-usage";
import { eventually } from "../../../support/cluster/deadlines";
import { withCluster } from "../../../support/cluster/process-cluster";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { ran, runBasalt } from "../../../support/processes/command-line";
import { freePort } from "../../../support/processes/free-ports";

const LIMIT_MS = 90_000;

test("a server with two cores comes back empty while the others are down, and replaces itself when they return", () => {
  const flagsOf = (node: number) => (node === 3 ? ["--cores", "2"] : []);
  return withCluster({ flags: ["--rejoin", "yes"], flagsOf }, async (cluster) => {
    const basalt = (...words: string[]) => runBasalt(...words, "--address", cluster.addressOf(1));
    const untilHealthy = () =>
      eventually(LIMIT_MS, "the cluster is not healthy with four nodes", async () => {
        const { code, output } = await basalt("status");
        return (code === 0 && output.match(/ up$/gm)?.length === 4) || undefined;
      });
    await untilHealthy();
    const before = await cluster.connect(1);
    await before.send("SET", "greeting", "hello");
    await before.close();
    expect(await basalt("nodes", "may-stop", "1", "--wait")).toEqual(ran(0, /may stop/));
    await cluster.kill(3);
    expect(await basalt("nodes", "may-stop", "1")).toEqual(ran(1, /Without node 1, shard.* no majority/));
    for (const node of [1, 2]) await cluster.kill(node);
    cluster.replaceDirectory(3);
    await cluster.start(3);
    await Promise.all([1, 2].map((node) => cluster.start(node)));
    expect(await basalt("nodes", "may-stop", "1", "--wait")).toEqual(ran(0, /may stop/));
    await untilHealthy();
    await cluster.kill(1);
    await cluster.serves();
    const after = await cluster.connect(3);
    expect(await after.send("GET", "greeting")).toBe("hello");
    await after.close();
  });
});

test.each([
  ["1", "it"],
  ["2", "it"],
  ["2", "a core"],
])(
  "a server with %s cores that waits for its cluster is healthy, and ends cleanly when %s gets a signal",
  async (cores, whom) => {
    const metricsPort = String(await freePort());
    const directory = temporaryDirectory("rejoining");
    const join = ["--join", `127.0.0.1:${await freePort()}`, "--grpc-port", String(await freePort())];
    let server: BasaltProcess | undefined;
    const starting = BasaltProcess.start({
      directory: directory.path,
      metricsPort,
      flags: ["--rejoin", "yes", "--cores", cores, ...join],
      spawned: (spawned) => {
        server = spawned;
      },
    }).catch(String);
    await eventually(LIMIT_MS, "it does not wait", () =>
      Promise.resolve(server?.output.includes("waits until its cluster can add it") || undefined),
    );
    const answers = await Promise.all(
      ["health", "ready"].map((path) => fetch(`http://127.0.0.1:${metricsPort}/${path}`)),
    );
    expect(answers.map(({ status }) => status)).toEqual([200, 503]);
    process.kill(whom === "it" ? server!.pid : childrenOf(server!.pid)[0]!, "SIGTERM");
    expect(await starting).toMatch(/exited \(0\)[^]*stopped before it had joined/);
    directory.remove();
  },
);
