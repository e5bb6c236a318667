// `basalt reshard` and `basalt shards add --move` on a node that is alone, as a real process.
import { RESHARD } from "../../../../src/cli/scaling/reshard";
import { SHARDS } from "../../../../src/cli/scaling/shards";
import { FIRST_CATALOG, slotsOnRing } from "../../../../src/database/routing/index";
import { readSample, writeSample } from "./level/sample-data";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { freePorts } from "../../../support/processes/free-ports";
import { RedisClient } from "../../../support/processes/redis-client";
import { runnerOf } from "../../../unit/cli/runner";

const runReshard = runnerOf("reshard", RESHARD);
const runShards = runnerOf("shards", SHARDS);

test("data of every kind survive jobs of every kind, and a job survives its node", async () => {
  const directory = temporaryDirectory("resharding");
  const [port] = await freePorts(1);
  const flags = ["--grpc-port", String(port), "--hash-function", "xxhash", "--virtual-nodes", "8"];
  let node = await BasaltProcess.start({ directory: directory.path, flags });
  const basalt = async (command: string): Promise<string> => {
    let text = "";
    const print = (more: string): void => {
      text += more;
    };
    const [name, ...words] = [...command.split(" "), "--address", `127.0.0.1:${port}`];
    const code = await (name === "shards" ? runShards : runReshard)(words, {
      environment: {},
      print,
      complain: print,
    });
    return code === 0 ? text : `exit ${code}: ${text}`;
  };
  try {
    let client = await RedisClient.connect(node.redisPort);
    await writeSample(client);
    // The first PFCOUNT stores its result in the sketch.
    await readSample(client);
    const sample = await readSample(client);

    expect(await basalt("reshard split 1 --dry-run")).toMatch(
      /^Shard 2 would be added.\nfrom +to .*\n1 +2 .* 8192-16383\n$/,
    );
    expect(await basalt("reshard status")).toBe("There are no jobs.\n");
    const share = (ring: typeof FIRST_CATALOG.ring): number =>
      slotsOnRing([1, 2], ring).filter((group) => group === 2).length;
    const slots = share({ hash: "xxhash", virtualNodes: 8 });
    expect(slots).not.toBe(share(FIRST_CATALOG.ring));
    expect(await basalt("shards add --move")).toContain(
      `Job 1 is done: ${slots.toLocaleString("en-US")} slots moved`,
    );
    expect(await readSample(client)).toEqual(sample);

    expect(await basalt("reshard move 0-16383 2 --detach --rate 1KiB")).toBe("Job 2 has begun.\n");
    expect(await basalt("reshard pause")).toBe("Job 2 is paused.\n");
    await client.close();
    await node.kill();
    node = await BasaltProcess.start({ directory: directory.path, flags });
    client = await RedisClient.connect(node.redisPort);
    expect(JSON.parse(await basalt("reshard status 2 --json"))).toMatchObject({
      jobs: [{ id: 2, kind: "move", state: "paused" }],
    });
    expect(await basalt("reshard cancel")).toBe("Job 2 is being cancelled.\n");
    expect(await basalt("reshard move keys:a..m 2")).toContain("1 range of ordered keys moved");
    expect(await basalt("reshard rollback 1")).toMatch(/Job 4 is done/);
    expect(await basalt("reshard merge 2 1")).toContain("Shard 2 was removed.");
    expect(await basalt("reshard status")).toMatch(/^2 +move +operator +cancelled/m);
    expect(await readSample(client)).toEqual(sample);

    for (const [command, sentence] of [
      ["reshard split 7", "There is no shard 7."],
      ["reshard split x", "`x` is not the number of a shard"],
      ["reshard merge 1 1", "A merge needs two different shards."],
      ["reshard move 5-16384 1", "`5-16384` is neither a range of slots"],
      ["reshard move keys:m..a 1", "must end after its start"],
      ["reshard move 5 1", "Shard 1 owns these keys already."],
      ["reshard resume", "No job is unfinished."],
      ["reshard cancel 1 --dry-run", "--dry-run belongs to commands that begin a job."],
      ["reshard cancel 1", "Job 1 has ended."],
      ["reshard rollback 1", "Keys of job 1 have moved again since."],
      ["reshard rollback 99", "There is no job 99."],
      ["shards add --dry-run", "--dry-run belongs to `shards add --move`."],
    ] as const) {
      expect(await basalt(command)).toMatch(/^exit 1: /);
      expect(await basalt(command)).toContain(sentence);
    }
    await client.close();
  } finally {
    await node.stop();
    directory.remove();
  }
});
