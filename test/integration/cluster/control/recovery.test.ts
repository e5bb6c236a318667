// `basalt recover` on real processes, as an operator uses it.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { freePort } from "../../../support/processes/free-ports";
import { withCluster } from "../../../support/cluster/process-cluster";
import { runCommands } from "../../docs/page-commands";
import { ENTRY, REPOSITORY } from "../../../support/processes/basalt-process";
import { ran, runBasalt } from "../../../support/processes/command-line";

const WAIT_MS = 60_000;

/** Runs `basalt`, and types a line. */
function typing(line: string, ...words: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, [ENTRY, ...words], (_, out, errors) => resolve(out + errors)).stdin!.end(line);
  });
}

test("the drill in recovery.md works", async () => {
  const output = await runCommands(readFileSync(join(REPOSITORY, "docs", "recovery.md"), "utf8"));
  expect(output).toMatch(
    /Lost: nodes 2, 3\.[^]*3 +1 +the copy on node 1 +20\d\d-[^]*MSET[^]*dry run[^]*Every shard serves again/,
  );
});

test("it names the archive, acts only on a confirmation, and the lost majority cannot return", async () => {
  await withCluster({ shards: 3 }, async (cluster) => {
    const at = ["--address", cluster.addressOf(1)];
    const [archive, backup] = ["archive", "backup"].map((name) => join(cluster.directoryOf(1), "..", name));
    await cluster.administer("archive", "start", archive!);
    await cluster.caughtUp(1);
    expect(await runBasalt("recover", "--yes", ...at)).toEqual(ran(0, /no recovery is needed/));
    expect(await runBasalt("recover", "--yes", "--lost", "2", ...at)).toEqual(
      ran(1, /Node 2 is not lost: it answers/),
    );
    expect(await runBasalt("recover", "--lost", "two", ...at)).toEqual(ran(1, /--lost takes the ids/));
    await eventually(WAIT_MS, "the archive has no moment", async () =>
      /"toMs"/.test(await cluster.administer("archive", "status", "--json")) ? true : undefined,
    );
    await Promise.all([cluster.kill(2), cluster.kill(3)]);

    expect(await runBasalt("backup", backup!, ...at)).toEqual(
      ran(1, /have no leader: 1, 2, 3\..*`basalt recover`/),
    );
    expect(await runBasalt("recover", "--yes", "--lost", "2", ...at)).toEqual(
      ran(1, /Node 3 does not answer either/),
    );
    expect(await typing("", "recover", ...at)).toMatch(
      /newest whole moment is 20[^]*basalt restore .* --at [^]*not confirmed/,
    );
    expect(await typing("yes\n", "recover", ...at)).toContain("not confirmed");
    expect(cluster.logOf(1)).not.toContain("a recovery");
    const both = await Promise.all([
      typing("recover\n", "recover", ...at),
      typing("", "recover", "--yes", ...at),
    ]);
    expect(both.join()).toContain("Every shard serves again");
    expect(both.filter((output) => !/serves again|no recovery is needed/.test(output))).toEqual([]);

    expect(await runBasalt("backup", backup!, ...at)).toMatchObject({ code: 0 });
    await Promise.all([cluster.startRefused(2), cluster.startRefused(3)]);
    cluster.surprises.length = 0;
    expect(cluster.logOf(2)).toContain("Node 2 was removed from the cluster");
    await cluster.caughtUp(1);
  });
});

test("a shard without a copy begins empty only if the operator says so, and only an administrator may recover", async () => {
  const adminPort = await freePort();
  const flagsOf = (node: number): string[] => (node === 1 ? ["--admin-port", String(adminPort)] : []);
  await withCluster({ shards: 4, flags: ["--replicas", "1"], flagsOf }, async (cluster) => {
    const at = ["--address", `127.0.0.1:${adminPort}`];
    const client = await cluster.connect(1);
    expect(await client.send("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read")).toBe("OK");
    await client.close();
    await eventually(WAIT_MS, "the shards are not placed", async () => {
      const text = await cluster.administer("replicas", "list");
      return /^\d+ +3 +3$/m.test(text) && !/moving|copying|^[2-9] .* all/m.test(text) ? true : undefined;
    });
    await cluster.kill(3);
    expect(await runBasalt("recover", "--yes", "--user", "reader", "--password", "secret", ...at)).toEqual(
      ran(1, /needs a user with the role admin/),
    );
    expect(await runBasalt("recover", "--yes", ...at)).toEqual(
      ran(1, /ALL ITS KEYS[^]*No copy is left.*--accept-empty-shards/),
    );
    expect(await runBasalt("recover", "--yes", "--accept-empty-shards", ...at)).toEqual(
      ran(0, /serves again/),
    );
    await cluster.caughtUp(2);
  });
});
