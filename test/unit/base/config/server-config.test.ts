// Tests the options of `serve`: accepted values, the precedence of their sources, and the sentences that refuse a
// mistake.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { environmentName, optionName, serverOptions, startWarnings } from "../../../../src/base/config/index";
import type { OptionTable, ServerConfig } from "../../../../src/base/config/index";
import { serverConfigWith } from "../../../support/server-config";
import { configOf as load } from "../../cli/runner";

const table: OptionTable = serverOptions;

function refusal(flags: string[], environment: NodeJS.ProcessEnv = {}): string {
  try {
    load(flags, environment);
  } catch (error) {
    expect(error).toMatchObject({ name: "BasaltError", code: "BAD_OPTION", retryable: false });
    return (error as Error).message;
  }
  throw new Error(`accepted: ${flags.join(" ")}`);
}

describe("defaults", () => {
  test("without options, serve uses the documented defaults, and every port that nothing serves yet is closed", () => {
    expect(load([])).toEqual({
      alwaysMaster: "no",
      rehearse: "yes",
      certificateWarning: 1_209_600,
      redisTlsClientsUser: "off",
      rejoin: "no",
      cores: 1,
      corePorts: 0,
      dynamodbOrigins: [],
      metricsTls: "optional",
      zone: "",
      catalogMirror: "",
      maxReplicaLag: 5,
      replaceAfter: 300,
      splitSize: 16 * 2 ** 30,
      dataDir: "./data",
      nodeId: 1,
      host: "127.0.0.1",
      advertiseHost: "127.0.0.1",
      redisPort: 6379,
      grpcPort: undefined,
      cluster: undefined,
      clusterSecret: "",
      clusterMode: "no",
      crossSlot: "no",
      orderedPipelines: "yes",
      tlsCert: undefined,
      tlsKey: undefined,
      tlsCa: undefined,
      join: undefined,
      routerPort: undefined,
      kvPort: undefined,
      dynamodbPort: undefined,
      apiTls: undefined,
      traceOneIn: 1000,
      tokenLifetime: 3600,
      auditRetention: 90 * 86_400,
      versionRetention: 1800,
      managerPort: undefined,
      routerMetricsPort: 9090,
      managerMetricsPort: undefined,
      fsync: "always",
      memory: undefined,
      cacheBytes: undefined,
      writeBufferBytes: undefined,
      hotRowsBytes: undefined,
      maxInFlightBytes: undefined,
      minFreeDisk: undefined,
      maxData: 0,
      maxmemoryPolicy: "noeviction",
      scrubRate: 4 * 2 ** 20,
      unixSocketMode: "700",
      sweepRate: 20_000,
      maxClients: 10_000,
      outputLimitBytes: 16 * 2 ** 20,
      checkpointsKept: 2,
      socketLayer: "native",
      redisTlsPort: "off",
      redisTlsClients: "required",
      requirepass: "",
      protectedMode: "yes",
      logLevel: "info",
    });
  });

  test("every default is valid input for its own option, so it can be copied from the help text", () => {
    for (const option of Object.values(table)) {
      if ("sameAs" in option.default || option.default.value === undefined) continue;
      expect(option.kind.parse(option.kind.show(option.default.value))).toEqual({
        value: option.default.value,
      });
    }
  });

  test("advertise-host equals host unless it is given", () => {
    expect(load(["--host", "::1"]).advertiseHost).toBe("::1");
    expect(load(["--host", "0.0.0.0", "--advertise-host", "db1.example"]).advertiseHost).toBe("db1.example");
    expect(serverConfigWith({ host: "10.0.0.1" }).advertiseHost).toBe("10.0.0.1");
  });

  test("the configuration is frozen", () => {
    expect(Object.isFrozen(load([]))).toBe(true);
    expect(Object.isFrozen(serverConfigWith({ redisPort: 0 }))).toBe(true);
  });
});

describe("flags", () => {
  test("a value follows its flag after a space or an equals sign", () => {
    expect(load(["--redis-port", "7000", "--data-dir=/var/lib/with = sign"])).toMatchObject({
      redisPort: 7000,
      dataDir: "/var/lib/with = sign",
    });
  });

  test("off closes every port, even those that nothing serves yet", () => {
    const ports = Object.keys(table).filter((key) => key.endsWith("Port"));
    expect(ports).toHaveLength(10);
    const config = load(ports.flatMap((key) => [`--${optionName(key)}`, "off"]));
    for (const key of ports) expect(config[key as keyof ServerConfig]).toBe("off");
  });

  test("a size may have a binary or a decimal unit", () => {
    const sizes = {
      "67108864": 2 ** 26,
      "64MiB": 2 ** 26,
      "64mib": 2 ** 26,
      "64MB": 64e6,
      "1.5 GiB": 1.5 * 2 ** 30,
    };
    for (const [text, bytes] of Object.entries(sizes))
      expect(load(["--cache-bytes", text]).cacheBytes).toBe(bytes);
  });

  test.each([
    [["--redis-prot", "1"], "Unknown option --redis-prot: did you mean --redis-port? See serve --help."],
    [["--frobnicate", "1"], "Unknown option --frobnicate. See serve --help."],
    [["6380"], "Unexpected argument `6380`: options begin with --. See serve --help."],
    [["--redis-port"], "--redis-port needs a value after it."],
    [["--redis-port", "--host", "x"], "--redis-port needs a value after it."],
    [["--host", "a", "--host=b"], "--host is given more than once."],
    [
      ["--redis-port", "65536"],
      "Invalid value `65536` for --redis-port: expected a number from 1 to 65535, 0 for any free port, or off.",
    ],
    [
      ["--redis-port=-1"],
      "Invalid value `-1` for --redis-port: expected a number from 1 to 65535, 0 for any free port, or off.",
    ],
    [
      ["--node-id", "0"],
      "Invalid value `0` for --node-id: expected a whole number from 1 to 9007199254740991.",
    ],
    [
      ["--node-id", "9007199254740993"],
      "Invalid value `9007199254740993` for --node-id: expected a whole number from 1 to 9007199254740991.",
    ],
    [
      ["--cache-bytes", "64 parsecs"],
      "Invalid value `64 parsecs` for --cache-bytes: expected a number of bytes, or a size with a unit such as 64MB or 64MiB.",
    ],
    [
      ["--cache-bytes", "1KiB"],
      "Invalid value `1KiB` for --cache-bytes: expected a size from 1MiB to 16TiB.",
    ],
    [
      ["--version-retention", "0s"],
      "Invalid value `0s` for --version-retention: expected a time from 1s to 365d, such as 90s, 30m or 12h.",
    ],
    [["--fsync", "sometimes"], "Invalid value `sometimes` for --fsync: expected always or never."],
    [
      ["--host", "localhost:6379"],
      "Invalid value `localhost:6379` for --host: expected a host name or an IP address, without a port.",
    ],
    [["--data-dir="], "Invalid value `` for --data-dir: expected at least one character."],
    [
      ["--cluster", "1=a:7379,1=b:7379"],
      "Invalid value `1=a:7379,1=b:7379` for --cluster: expected node ids and addresses, such as 1=host1:7379,2=host2:7379,3=host3:7379.",
    ],
    [["--join", "a"], "Invalid value `a` for --join: expected a host and a port, such as host1:7379."],
    [
      ["--redis-port", "9090"],
      "--redis-port and --router-metrics-port are both 9090: each needs its own port.",
    ],
  ])("%j is refused with one sentence", (flags, sentence) => {
    expect(refusal(flags)).toBe(sentence);
  });

  test("a time has a unit, or counts seconds", () => {
    const seconds = ["90", "90s", "30m", "12H", "7d"].map(
      (text) => load(["--version-retention", text]).versionRetention,
    );
    expect(seconds).toEqual([90, 90, 1800, 43_200, 604_800]);
  });

  test("two ports may both be 0", () => {
    expect(load(["--redis-port", "0", "--router-metrics-port", "0"])).toMatchObject({ redisPort: 0 });
  });
});

describe("environment and file", () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "basalt config "));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function file(content: string): string {
    const path = join(directory, "basalt.toml");
    writeFileSync(path, content);
    return path;
  }

  test("a flag overrides the environment, the environment overrides the file, and the file overrides the default", () => {
    const path = file('redis-port = 1001\nhost = "file"\ndata-dir = "file"\n');
    const environment = { BASALT_CONFIG: path, BASALT_REDIS_PORT: "1002", BASALT_HOST: "environment" };
    expect(load(["--redis-port", "1003"], environment)).toMatchObject({
      redisPort: 1003,
      host: "environment",
      dataDir: "file",
      fsync: "always",
    });
  });

  test("every option can be set by its environment variable, and an empty variable counts as unset", () => {
    expect(Object.keys(table).map(environmentName)).toContain("BASALT_ROUTER_METRICS_PORT");
    expect(load([], { BASALT_FSYNC: "never", BASALT_HOST: "" })).toMatchObject({
      fsync: "never",
      host: "127.0.0.1",
    });
    expect(refusal([], { BASALT_NODE_ID: "x" })).toMatch(
      /^Invalid value `x` for BASALT_NODE_ID: expected a whole number/,
    );
  });

  test("BASALT_ variables that are no options are ignored", () => {
    expect(load([], { BASALT_SERVICE_HOST: "10.0.0.9", BASALT_SEED: "1" })).toEqual(load([]));
  });

  test("a file may give any value as a string, and numeric options also as numbers", () => {
    const path = file(
      'router-metrics-port = "off"\ncache-bytes = "64MiB"\nmax-clients = 5\nsweep-rate = "7"\n',
    );
    expect(load(["--config", path])).toMatchObject({
      routerMetricsPort: "off",
      cacheBytes: 2 ** 26,
      maxClients: 5,
      sweepRate: 7,
    });
  });

  test.each([
    ["redis-prot = 1", "Unknown option redis-prot in FILE: did you mean redis-port?"],
    ["[storage]\nx = 1", "Unknown option storage in FILE."],
    ['config = "other"', "Unknown option config in FILE."],
    ["host = 5", "host in FILE is a number: expected a string."],
    ["redis-port = true", "redis-port in FILE is a boolean: expected a string or a number."],
    ["redis-port = [1]", "redis-port in FILE is an array: expected a string or a number."],
    ["host = 2020-01-01", "host in FILE is a date: expected a string."],
    [
      "node-id = 18446744073709551615",
      "Invalid value `18446744073709551615` for node-id in FILE: expected a whole number",
    ],
    ["max-clients = 1.5", "Invalid value `1.5` for max-clients in FILE: expected a whole number"],
    ["host = \nx", "The file FILE is not valid TOML at line 1, column"],
  ])("%j is refused with a sentence that names the file", (content, sentence) => {
    const path = file(content);
    expect(refusal(["--config", path])).toContain(sentence.replaceAll("FILE", path));
  });

  test("a mistake in the file is refused even if a flag overrides the option", () => {
    expect(refusal(["--config", file("redis-port = 70000"), "--redis-port", "1"])).toContain("70000");
  });

  test("a configuration file that cannot be read is refused with the reason", () => {
    const missing = join(directory, "missing.toml");
    expect(refusal(["--config", missing])).toBe(
      `The file ${missing} cannot be read (it does not exist). Check --config.`,
    );
    expect(refusal(["--config", directory])).toContain("it is a directory");
  });
});

test("--fsync never warns at the start that acknowledged writes can be lost", () => {
  expect(startWarnings(load([]))).toEqual([]);
  expect(startWarnings(load(["--fsync", "never"]))).toEqual([
    expect.stringContaining("acknowledged writes can be lost"),
  ]);
});

test("a missing file of the previous cluster secret means that there is none, unlike that of the current one", () => {
  expect(load(["--previous-cluster-secret-file", "/no/such/file"]).previousClusterSecret).toBeUndefined();
  expect(() => load(["--cluster-secret-file", "/no/such/file"])).toThrow("/no/such/file");
});
