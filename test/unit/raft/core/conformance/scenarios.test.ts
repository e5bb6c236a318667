// Replays the project's own scenarios. Also replays etcd's traces if BASALT_TEST_RAFT_TRACES names them, or if they lie beside the repository.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { runTrace } from "./trace/runner";

const REPOSITORY = join(__dirname, "../../../../../..");
const OWN = join(REPOSITORY, "test/unit/raft/core/conformance/scenarios");
const BESIDE = join(REPOSITORY, "..", "shared", "raft-traces");
const PUBLISHED = process.env["BASALT_TEST_RAFT_TRACES"] ?? (existsSync(BESIDE) ? BESIDE : undefined);

function scriptsIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".txt") && !name.startsWith("LICENSE"))
    .sort();
}

function expectEqual(folder: string, name: string): void {
  const { blocks, differences } = runTrace(readFileSync(join(folder, name), "utf8"));
  expect(differences).toEqual([]);
  expect(blocks).toBeGreaterThan(0);
}

describe("the core gives exactly the output of the scenario", () => {
  test.each(scriptsIn(OWN))("%s", (name) => expectEqual(OWN, name));
});

// Without the traces, no test counts as passed. A folder that is missing or empty fails.
if (PUBLISHED !== undefined) {
  describe("the core gives exactly the output of etcd's published trace", () => {
    test.each(scriptsIn(PUBLISHED))("%s", (name) => expectEqual(PUBLISHED, name));
  });
}

describe("the trace runner", () => {
  const block = "vote cfg=(1) votes=(y)\n----\n";

  test("reports the line, the expected and the actual output of a difference", () => {
    const { differences } = runTrace(`# a comment\n\n${block}VoteLost\n`);
    expect(differences).toEqual([{ line: 3, command: "vote", expected: "VoteLost\n", got: "VoteWon\n" }]);
  });

  test("compares blank lines and the end of the output, too", () => {
    expect(runTrace(`${block}VoteWon\nmore\n`).differences).toHaveLength(1);
    expect(runTrace(`${block}----\nVoteWon\n\nVoteWon\n----\n----\n`).differences).toHaveLength(1);
    expect(runTrace(`${block}----\nVoteWon\n----\n----\n`).differences).toHaveLength(0);
  });

  test("reads a directive that continues on the next line", () => {
    expect(runTrace("vote \\\n  cfg=(1, 2) \\\n  votes=(y,n)\n----\nVoteLost\n").differences).toEqual([]);
  });

  test("reports a broken invariant as a difference, and continues", () => {
    const script = "add-nodes 1 voters=(1) index=3 inflight=0\n----\nok\n\nraft-state\n----\nok\n";
    const { blocks, differences } = runTrace(script);
    expect(blocks).toBe(2);
    expect(differences[0]!.got).toContain("at least one message must be allowed in flight");
  });

  test("reports unknown directives and arguments", () => {
    expect(runTrace("dance 1\n----\nok\n").differences[0]!.got).toBe("unknown command\n");
    expect(runTrace("vote cfg=(1) voices=(y)\n----\nok\n").differences[0]!.got).toBe("unknown arg voices\n");
  });
});
