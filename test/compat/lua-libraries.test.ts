// Every function that a script can see gives the results and errors of redis-server's. That is Redis 8 if it has been fetched, and otherwise Debian's.
import { RedisClient } from "../support/processes/redis-client";
import { presentChecker } from "../long/installation/programs";
import { RedisNode } from "../unit/protocols/redis/redis-node";
import { CASES, CASES_OF_REDIS_8, OF_ANY_VALUES, VALUES } from "./lua-cases";
import { DESCRIBING } from "./lua-programs/program-maker";
import { inSharedWords } from "./older-words";
import { ReferenceServer } from "./reference-server";

let redis: ReferenceServer;
let reference: RedisClient;
const basalt = new RedisNode().connect();

beforeAll(async () => {
  redis = (await ReferenceServer.start([], presentChecker("redis-8")))!;
  reference = await RedisClient.connect(redis.port);
});

afterAll(async () => {
  await reference.close();
  await redis.stop();
});

/** The lines of the script's reply that differ. */
async function differences(code: string): Promise<string[]> {
  const script = `${DESCRIBING} ${code}`;
  const linesOf = (reply: unknown): string[] =>
    [reply].flat().map((line) => (redis.isOlder ? inSharedWords(String(line)) : String(line)));
  const [own, theirs] = [basalt.call("EVAL", script, 0), await reference.send("EVAL", script, 0)].map(
    linesOf,
  );
  expect(theirs![0]).not.toMatch(/^ERR/);
  return theirs!.flatMap((line, at) => (own![at] === line ? [] : [`Redis:  ${line}`, `Basalt: ${own![at]}`]));
}

const resultOf = (code: string): string =>
  `local code = [==[${code}]==] return shown(pcall(assert(loadstring('return ' .. code, '=case') or loadstring(code, '=case'))))`;

// Redis's pcall without arguments calls a leftover of its stack.
test.each(OF_ANY_VALUES)("%s agrees on no value, one and two", async (name) => {
  const calls = `
    local function values() return {${VALUES.join(", ")}} end
    local lines = {${name === "pcall" ? "" : `shown(pcall(${name}))`}}
    for first = 1, ${VALUES.length} do
      local one = values()[first]
      lines[#lines + 1] = shown(one) .. ': ' .. shown(pcall(${name}, one)) .. '; ' .. shown(one)
      for second = 1, ${VALUES.length} do
        local one, two = values()[first], values()[second]
        lines[#lines + 1] = shown(one, two) .. ': ' .. shown(pcall(${name}, one, two)) .. '; ' .. shown(one)
      end
    end
    return lines`;
  expect((await differences(calls)).slice(0, 10)).toEqual([]);
});

const withRedis8 = presentChecker("redis-8") === undefined ? [] : CASES_OF_REDIS_8;

test.each([...CASES, ...withRedis8])("%s", async (code) => {
  expect(await differences(resultOf(code))).toEqual([]);
});
