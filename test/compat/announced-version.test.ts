// Compares Basalt with the version of Redis that it announces. Debian has only 7.0, so this one comes from conda-forge. Without
// micromamba, or a program named redis-7.4, the tests count as skipped.
import { SeededRandom } from "../../src/base/primitives/index";
import { formatFloat } from "../../src/formats/resp/index";
import { TestedServer } from "../support/cluster/tested-server";
import { checker, isObtainable } from "../long/installation/programs";
import { DOUBLE_TEXTS } from "../unit/formats/resp/double-texts";
import { CompatRun } from "./compat-run";
import { REDIS_7_4 } from "./current-dialects";
import { ReferenceServer } from "./reference-server";
import { TypedClient, render } from "./typed-client";

const seed = Number(process.env["BASALT_TEST_SEED"] ?? 74);
const commands = Number(process.env["BASALT_COMPAT_COMMANDS"] ?? 10_000);

(isObtainable("redis-7.4") ? describe : describe.skip)("Redis 7.4", () => {
  let redis: ReferenceServer;

  beforeAll(async () => {
    redis = (await ReferenceServer.start([], checker("redis-7.4")))!;
    expect(redis.version).toMatch(/^7\.4\./);
  });

  afterAll(() => redis.stop());

  test("gives the same replies to random commands", async () => {
    await new CompatRun(redis, {
      seed,
      dialect: REDIS_7_4,
      commands,
      restarts: 0,
      mustCover: [],
      mustTry: [],
    }).run();
  });

  test("shows the same lag of a consumer group while entries are deleted", async () => {
    const random = new SeededRandom(seed);
    const lines: string[] = [];
    for (let round = 0; round < 100; round++) {
      lines.push("DEL x", "XGROUP CREATE x g 0 MKSTREAM");
      for (let id = 1; id <= 12; id++) {
        const [earlier, few] = [random.below(id + 1), random.below(4)];
        const read = `XREADGROUP GROUP g c COUNT ${few} STREAMS x >`;
        const change = random.pick([
          `XDEL x ${earlier}`,
          `XTRIM x MAXLEN ${few}`,
          `XGROUP SETID x g ${earlier} ENTRIESREAD ${random.pick([-1, earlier])}`,
        ]);
        lines.push(`XADD x ${id} f v`, random.pick([read, change, "PING"]), "XINFO GROUPS x");
      }
    }
    const repliesOf = async (port: number): Promise<string[]> => {
      const client = await TypedClient.connect(port);
      const replies = await client.pipeline(lines.map((line) => line.split(" ")));
      await client.close();
      return replies.map((reply, at) => `${lines[at]}: ${render(reply)}`);
    };
    const basalt = await TestedServer.start();
    try {
      expect(await repliesOf(basalt.redisPort)).toEqual(await repliesOf(redis.port));
    } finally {
      await basalt.close();
    }
  });

  test("writes doubles of every size in the same form", async () => {
    const random = new SeededRandom(seed);
    const digits = (): string => `${random.next32()}${random.next32()}`.slice(0, 1 + (random.next32() % 17));
    const drawn = Array.from({ length: 5000 }, () =>
      formatFloat(Number(`${digits()}e${(random.next32() % 50) - 25}`)),
    );
    const client = await TypedClient.connect(redis.port);
    const texts = [...DOUBLE_TEXTS, ...drawn];
    const replies = await client.pipeline(
      texts.map((text) => ["EVAL", "return {double = tonumber(ARGV[1])}", "0", text]),
    );
    await client.close();
    const others = texts.flatMap((text, at) =>
      replies[at]!.value === text ? [] : [[text, String(replies[at]!.value)] as const],
    );
    // The difference "shortest-numbers".
    for (const [text, theirs] of others) {
      expect([Number(theirs), DOUBLE_TEXTS.includes(text)]).toEqual([Number(text), false]);
      expect(theirs.replace(/e.*|\D/g, "").replace(/^0+|0+$/g, "").length).toBeGreaterThanOrEqual(16);
    }
    expect(others.length).toBeLessThan(texts.length / 20);
  });
});
