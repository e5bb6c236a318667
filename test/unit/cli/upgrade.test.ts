// `basalt upgrade finish` under a leader of an older release, which reports success at its own highest level.
import { HIGHEST_LEVEL } from "../../../src/base/primitives/index";
import { ClusterClient } from "../../../src/cli/cluster-client";
import { UPGRADE } from "../../../src/cli/scaling/upgrade";
import { runnerOf } from "./runner";

const [OLD, NEW] = [HIGHEST_LEVEL - 1, HIGHEST_LEVEL];

afterEach(() => jest.restoreAllMocks());

test.each([
  ["the leader is old", [OLD, OLD], [NEW, NEW, OLD], 1, /older release still runs on node 3\./],
  ["the new nodes are down", [OLD, OLD], [0, 0, OLD], 1, /older release still runs on node 3\./],
  ["all nodes are old", [OLD, OLD], [OLD, OLD, OLD], 1, /runs on nodes 1, 2, 3\./],
  [
    "old nodes reach their own level",
    [OLD - 1, OLD],
    [OLD, OLD, OLD],
    0,
    /is finished\.\n.*older release than this command/,
  ],
  ["all nodes are new", [OLD, NEW], [NEW, NEW, NEW], 0, /is finished\.\n$/],
  ["it is repeated", [NEW, NEW], [NEW, 0, NEW], 0, /Nothing was changed/],
])("%s", async (_, [before, after], releases, code, expected) => {
  const nodes = releases.map((highestLevel, at) => ({ node: at + 1, highestLevel }));
  jest
    .spyOn(ClusterClient.prototype, "askLeader")
    .mockImplementation((name) => Promise.resolve({ level: name === "getLevel" ? before! : after!, nodes }));
  let output = "";
  const print = (text: string): void => {
    output += text;
  };
  const terminal = { environment: {}, print, complain: print };
  expect(await runnerOf("upgrade", UPGRADE)(["finish", "--address", "127.0.0.1:1"], terminal)).toBe(code);
  expect(output).toMatch(expected);
});
