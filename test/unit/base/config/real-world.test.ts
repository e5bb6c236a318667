// Files, variables and addresses as people and platforms really give them.
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { NetworkInterfaceInfo } from "node:os";
import { join } from "node:path";
import { advertised } from "../../../../src/base/config/advertised-host";
import {
  clusterOptions,
  loadOptions,
  rewriteConfigFile,
  serverOptions,
  startWarnings,
  withoutSecrets,
} from "../../../../src/base/config/index";
import type { ServerConfig } from "../../../../src/base/config/index";
import { configOf as load } from "../../cli/runner";

const directory = mkdtempSync(join(tmpdir(), "basalt-config-"));
afterAll(() => rmSync(directory, { recursive: true }));

function file(content: string | Buffer, name = "basalt.toml"): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

const loadFile = (content: string | Buffer): ServerConfig => load(["--config", file(content)]);

describe("a configuration file", () => {
  const text = '# café\nrequirepass = "sésame" # mine\nmax-clients = 50\n';
  const wide = (of: string): Buffer => Buffer.from(of, "utf16le");

  test.each([
    ["UTF-8 with a byte order mark", Buffer.from(`\ufeff${text}`), 0],
    ["UTF-16", wide(`\ufeff${text}`), 0],
    ["UTF-16 without a mark", wide(text), 0],
    ["big-endian UTF-16", wide(`\ufeff${text}`).swap16(), 0],
    ["lines that end with CR LF", Buffer.from(text.replaceAll("\n", "\r\n")), 0],
    ["lines that end with CR", Buffer.from(text.replaceAll("\n", "\r")), 0],
    ["Latin-1", Buffer.from(text, "latin1"), 1],
    [
      "UTF-8 with a comment in Latin-1",
      Buffer.concat([Buffer.from("# é\n", "latin1"), Buffer.from(text)]),
      1,
    ],
  ])("in %s is read and rewritten without loss", async (_name, bytes, warnings) => {
    const path = file(bytes);
    expect(load(["--config", path])).toMatchObject({ requirepass: "sésame", maxClients: 50 });
    expect(startWarnings(load(["--config", path]))).toHaveLength(warnings);
    await rewriteConfigFile(path, [{ name: "requirepass", inRedisTable: false, value: "né" }]);
    expect(load(["--config", path])).toMatchObject({ requirepass: "né", maxClients: 50 });
    expect(readFileSync(path, "utf8")).toMatch(/# café\r?\n.*# mine/);
    expect(statSync(path).mode & 0o077).toBe(0);
  });

  test("never leads to another data directory because of a guessed encoding", () => {
    expect(loadFile(Buffer.from('data-dir = "é"', "latin1")).dataDir).toBe("\ufffd");
  });

  test("may have booleans, and words in any case", () => {
    const config = loadFile(
      'protected-mode = false\ncluster-mode = true\ncross-slot = "On"\nlog-level = "WARN"\n[redis]\nappendonly = true',
    );
    expect(config).toMatchObject({
      protectedMode: "no",
      clusterMode: "yes",
      crossSlot: "yes",
      logLevel: "warn",
    });
    expect(config.redisParameters?.get("appendonly")).toBe("yes");
  });

  test.each([
    ["# Redis\nrequirepass hunter2", /line 2.*redis\.conf/],
    ["requirepass = hunter2", /need quotes/],
    ["memory = 4GiB", /need quotes/],
    ["requirepass = “hunter2”", /typographic quotes/],
    ['data-dir = "C:\\data"', /backslash/],
    ["requirepass: hunter2", /YAML/],
    ["```toml", /Markdown/],
    ["; comment", /begin with #/],
    ['host = "a"\nhost = "b"', /appears twice/],
    ["port = 6379", /did you mean redis-port\?/],
    ['DATA_DIR = "x"', /did you mean data-dir\?/],
    ['cluster-secret = "hunter2é"', /^Invalid value for cluster-secret/],
  ])("with %j is refused with the cause, and without the secret", (content, cause) => {
    expect(() => loadFile(content)).toThrow(cause);
    expect(() => loadFile(content)).not.toThrow(/hunter2/);
  });
});

describe("variables", () => {
  test("those of Kubernetes's services change nothing", () => {
    const link = "tcp://10.0.0.9:6379";
    const ports = ["", "_REDIS", "_GRPC", "_ROUTER", "_REDIS_TLS", "_ROUTER_METRICS"].flatMap(
      (service): [string, string][] => [
        [`BASALT${service}_PORT`, link],
        [`BASALT${service}_PORT_6379_TCP_ADDR`, "10.0.0.9"],
        [`BASALT${service}_SERVICE_PORT_REDIS`, "6379"],
      ],
    );
    expect(load([], Object.fromEntries(ports))).toEqual(load([]));
  });

  test("a mistyped one causes a warning that does not show its value", () => {
    expect(
      startWarnings(load([], { BASALT_REQUIRE_PASS: "x", BASALT_PASSWORD: "x", BASALT_ADDRESS: "a:1" })),
    ).toEqual([
      "the variable BASALT_REQUIRE_PASS is ignored, because it is no option: did you mean BASALT_REQUIREPASS?",
      "the variable BASALT_PASSWORD is ignored, because it is no option: see serve --help",
    ]);
  });
});

describe("secrets", () => {
  test("come from files, with the usual order of sources", () => {
    const path = file("from file\r\n", "secret");
    expect(load(["--requirepass-file", path], { BASALT_REQUIREPASS: "weaker" }).requirepass).toBe(
      "from file",
    );
    expect(load(["--requirepass", "flag"], { BASALT_REQUIREPASS_FILE: path }).requirepass).toBe("flag");
    expect(load([], { BASALT_CLUSTER_SECRET_FILE: path }).clusterSecret).toBe("from file");
    expect(
      loadOptions(
        clusterOptions,
        { flags: [{ key: "clusterSecretFile", text: path, place: "a flag" }], environment: {} },
        jest.fn(),
      ),
    ).toMatchObject({
      clusterSecret: "from file",
    });
    const both = load(["--requirepass", "flag", "--requirepass-file", path]);
    expect([both.requirepass, ...startWarnings(both)]).toEqual([
      "flag",
      "--requirepass-file is ignored, because --requirepass is set, too",
    ]);
  });

  test("a file that is empty or missing never means that there is no password", () => {
    expect(() => load(["--requirepass-file", file("\n", "secret")])).toThrow(/exactly one line/);
    expect(() => load(["--requirepass-file", join(directory, "none")])).toThrow(
      /does not exist.*--requirepass-file/,
    );
  });

  test.each([
    ["secret \n", "secret ", "ends with a space"],
    [" secret", " secret", "begins with a space"],
    ["secret # for Basalt\n", "secret # for Basalt", "seems to end with a comment"],
    ['"secret"\r\n', '"secret"', "stands in quotes"],
  ])("the line %j counts as it is, with a warning that does not show it", (content, secret, doubt) => {
    const path = file(content, "secret");
    const config = load(["--requirepass-file", path]);
    const warning = `the line in ${path} of --requirepass-file ${doubt}, and all of it counts as the secret`;
    expect([config.requirepass, ...startWarnings(config)]).toEqual([secret, warning]);
  });

  test("blank lines do not count, and a comment is named as the cause of a refusal", () => {
    expect(load(["--requirepass-file", file("\n#secret\r\n \r\n", "secret")]).requirepass).toBe("#secret");
    expect(() => load(["--requirepass-file", file("# Basalt\nsecret\n", "secret")])).toThrow(
      "It has 2 lines, and comments count as lines.",
    );
  });

  test("the second word of a password without quotes is not repeated", () => {
    expect(() => load(["--requirepass", "open", "sesame"])).toThrow(
      /^Unexpected argument after the value of --requirepass: if [^`]*$/,
    );
  });

  test("are taken out of a command line", () => {
    const words =
      "--requirepass a --cluster-secret=b --requirepass-file c --server=redis://u:p@ss@host:1 rediss://:p@h u:p/%@h:1 a/b:c@d";
    expect(withoutSecrets(serverOptions, words.split(" ")).join(" ")).toBe(
      "--requirepass * --cluster-secret=* --requirepass-file c --server=redis://*@host:1 rediss://*@h *@h:1 a/b:c@d",
    );
  });
});

describe("instead of a wildcard, others are given", () => {
  const at = (address: string): NetworkInterfaceInfo => ({
    address,
    cidr: `${address}/24`,
    family: "IPv4",
    internal: address === "127.0.0.1",
    mac: "",
    netmask: "",
  });
  const machine = (): NetworkInterfaceInfo[] => ["127.0.0.1", "172.17.0.1", "10.0.0.2"].map(at);
  const node = { nodeId: 2, advertiseHost: "0.0.0.0", cluster: undefined, join: undefined };

  test("the node's host in --cluster", () => {
    expect(load(["--host", "::", "--cluster", "1=db1:7379"]).advertiseHost).toBe("db1");
  });

  test("the address in the network of the other nodes", () => {
    expect(advertised({ ...node, join: "10.0.0.1:7379" }, machine)).toEqual({ advertiseHost: "10.0.0.2" });
    const cluster = new Map([
      [1, "10.0.0.1:7379"],
      [2, "0.0.0.0:7380"],
    ]);
    expect(advertised({ ...node, cluster }, machine).cluster?.get(2)).toBe("10.0.0.2:7380");
  });

  test("any address, with a warning if there are several", () => {
    expect(advertised(node, machine)).toEqual({
      advertiseHost: "172.17.0.1",
      warning: expect.stringContaining("--advertise-host"),
    });
    expect(advertised(node, () => [at("127.0.0.1")])).toEqual({ advertiseHost: "127.0.0.1" });
  });
});
