// Basalt matches Lua's string patterns itself. Random patterns must give the results and errors of redis-server's Lua.
import { SeededRandom } from "../../src/base/primitives/index";
import { RedisClient } from "../support/processes/redis-client";
import { RedisNode } from "../unit/protocols/redis/redis-node";
import { ReferenceServer } from "./reference-server";

const SCRIPT = `
  local text, pattern, replacement, number = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])
  local shown = {}
  local function show(...)
    local values = {...}
    for at = 1, select('#', ...) do values[at] = type(values[at]) .. ' ' .. tostring(values[at]) end
    shown[#shown + 1] = table.concat(values, '|')
  end
  show(pcall(string.find, text, pattern))
  show(pcall(string.find, text, pattern, number))
  show(pcall(string.find, text, pattern, number, true))
  show(pcall(string.match, text, pattern, number))
  show(pcall(string.gsub, text, pattern, replacement))
  show(pcall(string.gsub, text, pattern, replacement, number))
  show(pcall(string.gsub, text, pattern, {a = 'x', b = false, ['1'] = {}, 7}))
  show(pcall(string.gsub, text, pattern, function(first, second) return second or first == 'a' end))
  show(pcall(string.gsub, text, pattern, true))
  local iterator = string.gmatch(text, pattern)
  for call = 1, 4 do show(pcall(iterator)) end
  return shown`;

const PIECES = [
  ..."aaab1 .*+-?()()[]^$%\0\xe9",
  ..."%a %D %s %w %p %U %x %z %l %c %. %1 %2 %0 %b() %baa %b %f[%w] %f[^a] %f [a-c] [^%d] []] [a-] [%a-z] (a*) (.-)".split(
    " ",
  ),
];

test("find, match, gmatch and gsub agree with redis-server", async () => {
  const redis = await ReferenceServer.start();
  if (redis === undefined)
    return void process.stdout.write("lua-patterns: SKIPPED, redis-server is not installed\n");
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  process.stdout.write(`lua-patterns: seed ${seed} (BASALT_TEST_SEED)\n`);
  const random = new SeededRandom(seed);
  const text = (pieces: readonly string[], most: number): string =>
    Array.from({ length: random.below(most + 1) }, () => random.pick(pieces)).join("");
  const [reference, basalt] = [await RedisClient.connect(redis.port), new RedisNode().connect()];
  try {
    for (let round = 0; round < Number(process.env["BASALT_COMPAT_COMMANDS"] ?? 2000); round++) {
      const given = [
        text([..."aaab1 ()]-A.\0\xe9"], 10),
        text(PIECES, 5),
        text([..."x%012"], 4),
        random.below(17) - 8,
      ];
      expect([given, basalt.call("EVAL", SCRIPT, 0, ...given)]).toEqual([
        given,
        await reference.send("EVAL", SCRIPT, 0, ...given),
      ]);
    }
  } finally {
    await reference.close();
    await redis.stop();
  }
});
