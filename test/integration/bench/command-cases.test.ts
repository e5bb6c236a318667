// Tests the cases of `npm run bench -- commands`.
import { APPLICATION, allCases, commandOf, commandsWithoutCase } from "../../../bench/commands/cases";
import { costOf } from "../../../bench/commands/cost";
import { LoadedServer } from "../../../bench/commands/loaded-server";
import { fixtureOf, keysOf } from "../../../bench/commands/requests";
import { ThreadClock } from "../../../bench/measure/index";
import { ReplyError } from "../../../src/formats/resp/index";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";

const cases = allCases();

test("every command on data has a case", () => {
  expect(commandsWithoutCase()).toEqual([]);
});

test("a case sends the command after which it is named", () => {
  const wrong = cases.filter((each) => {
    const start = `${commandOf(each).toUpperCase().replace("|", " ")} `;
    return (
      each.family !== APPLICATION && !each.request.split("; ").some((line) => `${line} `.startsWith(start))
    );
  });
  expect(wrong).toEqual([]);
});

test("the keys of a case take turns among the shards, in every size", () => {
  const spread = { shards: 3, shardOf: (key: string) => Math.floor(Number(key.split(":")[2]) / 5) % 3 };
  const gets = cases.filter(({ name }) => name === "get");
  const shards = gets.map((each) =>
    keysOf({ ...each, spread })
      .map(spread.shardOf)
      .join(""),
  );
  expect(shards).toEqual([`${"012".repeat(21)}0`, "01201201", "012"]);
  expect(keysOf(gets[2]!)).toEqual(["string:100000:0"]);
});

describe("on a server", () => {
  const directory = temporaryDirectory("command-cases");
  let server: BasaltProcess;
  let loaded: LoadedServer;

  beforeAll(async () => {
    server = await BasaltProcess.start({ directory: directory.path });
    loaded = await LoadedServer.connect(server.redisPort);
  });

  afterAll(async () => {
    loaded.close();
    await server.kill();
    directory.remove();
  });

  test("a cost is measured with its replies, and an error reply fails the case", async () => {
    const measured = { loaded, clock: new ThreadClock(server.pid), roundMs: 2, needsWarmUp: true };
    const get = cases.find(({ name, size }) => name === "get" && size === 1000)!;
    const { cpuUs, replyBytes } = await costOf(get, measured);
    expect([cpuUs > 0, replyBytes]).toEqual([true, "$1000\r\n\r\n".length + 1000]);
    expect(await loaded.canRun({ ...get, request: "GET {key}; NOSUCH" })).toBe(false);
    const other = await LoadedServer.connect(server.redisPort);
    const wrong = costOf({ ...get, request: "LLEN {key}" }, { ...measured, loaded: other });
    await expect(wrong.finally(() => other.close())).rejects.toThrow("WRONGTYPE");
  });

  test("all cases run without an error, and keep the size of their data", async () => {
    const small = cases.filter(({ family, size }) => size === 10 || family === APPLICATION);
    const faults: string[] = [];
    for (const each of small.map((found) => ({ ...found, size: 10 }))) {
      const requests = await loaded.begin(each);
      const { length } = fixtureOf(each);
      const lengths = async () =>
        length === undefined
          ? ""
          : (await loaded.questions.askAll(keysOf(each).map((key) => [length, key]))).join();
      const before = await lengths();
      const commands = [
        ...requests.next(),
        ...requests.next(),
        ...(each.renewal ? requests.filled(each.renewal) : []),
      ];
      const replies = await loaded.questions.askAll(commands);
      if (replies.flat().some((reply) => reply instanceof ReplyError))
        faults.push(`${each.name} has an error`);
      if ((await lengths()) !== before) faults.push(`${each.name} changes the size`);
      await loaded.end(each, requests);
    }
    expect(faults).toEqual([]);
  });
});
