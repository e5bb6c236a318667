// Checks the files of scripts/deploy/ and the alert rules with the tools of their platforms, and runs their command lines.
// helm-chart.test.ts does so for Kubernetes.
//
// No container engine or systemd runs here. Instead, each node gets a folder as its root, and a loopback address as its host.
// All other words and the ports stay as they are.
import { randomInt } from "node:crypto";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eventually } from "../../support/cluster/deadlines";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { DEPLOY, composeFile, composeNodes, deployFile } from "./deployed-nodes";
import { imageNode, systemdNode } from "./deployed-nodes";
import type { DeployedNode } from "./deployed-nodes";
import { StartedCommand, checker, run } from "./programs";

const BASALT = join(REPOSITORY, "scripts", "basalt");
const MONITORING = join(REPOSITORY, "scripts", "monitoring");
const REDIS_PORT = 6379;

let directory: ReturnType<typeof temporaryDirectory>;
const started: StartedCommand[] = [];

beforeEach(() => {
  directory = temporaryDirectory("deploy");
});

afterEach(async () => {
  for (const server of started) server.signal("SIGKILL");
  await Promise.all(started.splice(0).map(({ exited }) => exited));
  directory.remove();
});

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

describe("the tools of the platforms accept", () => {
  test("the systemd unit, without a warning", () => {
    const unit = deployFile("basalt.service").replace("/usr/local/bin/basalt", `"${BASALT}"`);
    write(join(directory.path, "basalt.service"), unit);
    const verify = ["sh", "-c", '"$0" verify ./basalt.service 2>&1', checker("systemd-analyze")];
    expect(run(directory.path, verify)).not.toContain("basalt.service");
  });

  test("the Compose file, and its configuration of Prometheus", () => {
    const services = run(DEPLOY, [
      checker("docker-compose"),
      "--file",
      "compose.yml",
      "config",
      "--services",
    ]);
    expect(services.trim().split("\n").sort().join(" ")).toBe(
      "basalt-1 basalt-2 basalt-3 grafana prometheus",
    );
    write(join(directory.path, "prometheus.yml"), composeFile().configs.prometheus.content);
    cpSync(join(MONITORING, "alerts.yml"), join(directory.path, "alerts.yml"));
    expect(run(directory.path, [checker("promtool"), "check", "config", "prometheus.yml"])).toContain(
      "rules found",
    );
  });

  test("the alert rules, and their tests", () => {
    const promtool = (...words: string[]): string => run(MONITORING, [checker("promtool"), ...words]);
    expect(promtool("check", "config", "prometheus.yml")).toContain("SUCCESS");
    expect(promtool("check", "rules", "alerts.yml")).toMatch(/SUCCESS: [1-9]\d* rules found/);
    expect(promtool("test", "rules", "alerts.test.yml")).toContain("SUCCESS");
  });
});

/** Starts the nodes, and returns their addresses. `files` has further files of each node, by path. */
function start(nodes: readonly DeployedNode[], files: (at: number) => Record<string, string>): string[] {
  const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;
  const addresses = nodes.map((_, at) => `${network}.${at + 1}`);
  for (const [at, { words, environment, secrets }] of nodes.entries()) {
    const root = join(directory.path, String(at));
    const local = (text: string): string =>
      nodes
        .reduce((changed, { host }, other) => changed.replaceAll(host, addresses[other]!), text)
        .replace(/^::$/, addresses[at]!)
        .replace(/^\//, `${root}/`);
    for (const path of secrets)
      write(local(path), path.endsWith("password") ? "a password\n" : "a secret of the nodes\n");
    for (const [path, text] of Object.entries(files(at))) write(local(path), local(text));
    const variables = Object.fromEntries(
      Object.entries(environment).map(([name, text]) => [name, local(text)]),
    );
    expect(words[0]).toMatch(/^(\/usr\/local\/bin\/)?basalt$/);
    started.push(new StartedCommand(directory.path, [BASALT, ...words.slice(1).map(local)], variables));
  }
  return addresses;
}

function systemdNodes(count: number): DeployedNode[] {
  return Array.from({ length: count }, (_, at) => ({ ...systemdNode(), host: `10.0.0.${at + 1}` }));
}

/** The configuration file, changed as its comment says. */
function clusterFile(at: number): Record<string, string> {
  const text = deployFile("basalt.toml")
    .replaceAll(/^# ([\w-]+ = )/gm, "$1")
    .replace("node-id = 1", `node-id = ${at + 1}`)
    .replace('host = "10.0.0.1"', `host = "10.0.0.${at + 1}"`);
  return { "/etc/basalt/basalt.toml": text };
}

const aloneFile = (): Record<string, string> => ({
  "/etc/basalt/basalt.toml": `${deployFile("basalt.toml")}host = "10.0.0.1"\n`,
});
const noFiles = (): Record<string, string> => ({});

test.each([
  ["the systemd unit, alone", systemdNodes(1), aloneFile],
  ["the systemd unit, on three machines", systemdNodes(3), clusterFile],
  ["the image", [imageNode()], noFiles],
  ["the Compose file", composeNodes(), noFiles],
])("the command lines of %s serve one database, and stop cleanly", async (_name, nodes, files) => {
  const addresses = start(nodes, files);
  await Promise.all(started.map(({ ready }) => ready));
  for (const [at, { probes, secrets }] of nodes.entries()) {
    for (const { port, path } of [...probes, { port: 9090, path: "/ready" }]) {
      const url = `http://${addresses[at]}:${port}${path}`;
      await eventually(30_000, `${url} still fails`, async () => (await fetch(url)).ok || undefined);
    }
    const client = await RedisClient.connect(REDIS_PORT, addresses[at]);
    if (secrets.length > 0) {
      expect(await client.send("PING")).toMatchObject({ message: expect.stringMatching(/^NOAUTH/) });
      await client.send("AUTH", "a password");
    }
    expect(await client.send("INCR", "visits")).toBe(at + 1);
    await client.close();
  }
  for (const server of started) {
    expect(server.output).not.toMatch(/"level":"(error|fatal)"|BASALT_/);
    server.signal("SIGTERM");
    expect(await server.exited).toBe(0);
  }
});
