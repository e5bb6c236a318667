// Tests the subcommands of `basalt`, its help and version texts, and the sentences with which it refuses a command
// line.
import { runCommandLine } from "../../../src/cli/index";
import { optionName, serverOptions } from "../../../src/base/config/index";
import type { ServerConfig } from "../../../src/base/config/index";

interface Outcome {
  code: number;
  printed: string;
  complaints: string[];
  served: ServerConfig[];
}

async function run(...words: string[]): Promise<Outcome> {
  const outcome: Outcome = { code: -1, printed: "", complaints: [], served: [] };
  outcome.code = await runCommandLine(words, {
    version: "1.2.3",
    environment: {},
    print: (text) => {
      outcome.printed += text;
    },
    complain: (sentence) => outcome.complaints.push(sentence),
    route: () => Promise.reject(new Error("no test starts a router")),
    serve: (config) => Promise.resolve(outcome.served.push(config) - 1),
  });
  return outcome;
}

test.each(["version", "--version", "-v"])("`basalt %s` prints the version", async (word) => {
  expect(await run(word)).toMatchObject({ code: 0, printed: "basalt 1.2.3\n", complaints: [] });
});

test.each(["help", "--help", "-h"])("`basalt %s` prints the list of commands", async (word) => {
  const outcome = await run(word);
  expect(outcome).toMatchObject({ code: 0, complaints: [] });
  expect(outcome.printed).toContain("serve [OPTIONS]");
});

test("`basalt help cluster` prints the usage of that command", async () => {
  const printed = expect.stringContaining("Usage: basalt cluster");
  expect(await run("help", "cluster")).toMatchObject({ code: 0, printed });
});

test.each([
  [["serve", "--redis-port", "6380", "--help"]],
  [["serve", "-h", "--nonsense"]],
  [["help", "serve"]],
])("%j prints the options of `serve` and starts no server", async (words) => {
  const outcome = await run(...words);
  expect(outcome).toMatchObject({ code: 0, served: [] });
  expect(outcome.printed).toContain("--redis-port PORT");
});

test("the help of `serve` lists every option with its default", async () => {
  const { printed: help } = await run("serve", "--help");
  for (const key of Object.keys(serverOptions)) expect(help).toContain(`--${optionName(key)} `);
  expect(help).toContain("[6379]");
  expect(help).toContain("[16MiB]");
  expect(help).toMatch(/--manager-metrics-port PORT.*\[9091, if it is free\]/);
  expect(help).toMatch(/--grpc-port PORT.*\[7379 in a cluster, else off\]/);
  for (const line of help.split("\n")) expect(line.length).toBeLessThanOrEqual(132);
});

test("a value may look like an option of basalt itself, and begin with -- after an equals sign", async () => {
  const { served } = await run("serve", "--requirepass", "-v", "--cluster-secret=--help");
  expect(served).toMatchObject([{ requirepass: "-v", clusterSecret: "--help" }]);
});

test("a command line without a command prints the usage and exits with 1", async () => {
  expect(await run()).toMatchObject({ code: 1, printed: expect.stringContaining("Usage") as unknown });
});

test("serve passes its configuration to the server and returns the server's exit code", async () => {
  const outcome = await run("serve", "--redis-port", "7000");
  expect(outcome).toMatchObject({ code: 0, served: [{ redisPort: 7000 }] });
});

test.each([
  [["cluster", "--nodes", "30"], "Invalid value `30` for --nodes: expected a whole number from 1 to 9."],
  [["srve"], "Unknown command `srve`: did you mean serve?"],
  [
    ["frobnicate"],
    "Unknown command `frobnicate`: use one of serve, cluster, router, status, nodes, balancer, raft, shards, replicas, reshard, upgrade, access-keys, tokens, time, reset-password, recover, backup, archive, feed, restore, standby, import, export, config, build, completion, help, version.",
  ],
  [["--nodes", "3"], expect.stringMatching(/^Unknown command `--nodes`/)],
  [["cluster", "--config", "a.toml"], "`cluster` reads no configuration file: remove --config."],
  [["serve", "-p", "1"], "Unexpected argument `-p`: options begin with --. See serve --help."],
  [["completion", "fish"], "Unknown command `completion fish`: use one of bash, zsh."],
  [["config", "from-redis"], "Write: basalt config from-redis FILE"],
  [["import"], "The command is `import dump.rdb`, but a file is missing."],
  [["export", "a", "b"], "The command is `export dump.rdb`, but `b` is one argument too many."],
  [["serve", "--hosst", "x"], "Unknown option --hosst: did you mean --host? See serve --help."],
])("%j is refused with one sentence", async (words, sentence) => {
  expect(await run(...words)).toEqual({ code: 1, printed: "", complaints: [sentence], served: [] });
});

test("`basalt reset-password` without a user fails with its usage", async () => {
  const { code, printed, complaints } = await run("reset-password");
  expect([code, printed + complaints.join()]).toEqual([
    1,
    expect.stringContaining("Usage: basalt reset-password"),
  ]);
});
