// Compares Basalt with the version of Redis that it announces. Debian has only 7.0, so this one comes from conda-forge. Without
// micromamba, or a program named redis-7.4, the tests count as skipped.
import { SeededRandom } from "../../src/base/index";
import { formatFloat } from "../../src/resp/index";
import { checker, isObtainable } from "../long/installation/programs";
import { DOUBLE_TEXTS } from "../unit/resp/double-texts";
import { CompatRun } from "./compat-run";
import { REDIS_7_4 } from "./current-dialects";
import { ReferenceServer } from "./reference-server";
import { TypedClient } from "./typed-client";

const seed = Number(process.env["BASALT_TEST_SEED"] ?? 74);
const commands = Number(process.env["BASALT_COMPAT_COMMANDS"] ?? 10_000);

(isObtainable("redis-7.4") ? describe : describe.skip)("Redis 7.4", () => {
  let redis: ReferenceServer;

  beforeAll(async () => {
    redis = (await ReferenceServer.start([], checker("redis-7.4")))!;
    expect(redis.version).toMatch(/^7\.4\./);
  }, 600_000);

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
  }, 400_000);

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
