// Checks the Helm chart against Kubernetes's schemas, and runs its pods as local processes.
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { DUMMY_AWS } from "../../integration/support/archive-commands";
import { temporaryDirectory } from "../../integration/support/basalt-process";
import { BUCKET, startS3 } from "../archive/s3-server";
import { DEPLOY, deployFile } from "./deployed-nodes";
import { LocalPods } from "./local-pods";
import { checker, run } from "./programs";

const EVERYTHING = [
  "nodes=4,tls.nodesSecret=nodes,tls.clientsSecret=clients,options.memory=256MiB,healthWaitSeconds=40",
  `archive.target=s3://${BUCKET}/chart,archive.credentialsSecret=aws,archive.keySecret=key`,
  "storage.className=fast,serviceAccountName=basalt,image.pullSecrets[0]=registry,podAnnotations.a=b",
  "nodeSelector.disk=nvme,tolerations[0].key=database,tolerations[0].operator=Exists",
].join();

let directory: ReturnType<typeof temporaryDirectory>;
let pods: LocalPods | undefined;
const endings: (() => unknown)[] = [];

beforeEach(() => {
  directory = temporaryDirectory("chart");
});

afterEach(async () => {
  for (const { process } of pods?.nodes ?? []) {
    process?.signal("SIGKILL");
    await process?.exited;
  }
  for (const end of endings.splice(0)) await end();
  directory.remove();
});

function helm(words: string[], values: string): string {
  return run(DEPLOY, [checker("helm"), ...words, "helm", "--kube-version", "1.31.0", "--set", values]);
}

const rendered = (values: string): string => helm(["template", "shop"], values);

test("kubernetes.yml is generated from the chart", () => {
  const PATH = `${dirname(checker("helm"))}:${process.env["PATH"]}`;
  expect(run(DEPLOY, ["./write-manifest"], { PATH })).toBe(deployFile("kubernetes.yml"));
});

test.each([
  ["the defaults", "nodes=3", 5],
  ["the values of kubernetes.yml", "zones=1,existingSecret=basalt", 4],
  ["every setting", EVERYTHING, 6],
])("with %s, the objects fit the schemas of Kubernetes", (_name, values, count) => {
  expect(helm(["lint", "--strict"], values)).toContain("0 chart(s) failed");
  writeFileSync(join(directory.path, "objects.yml"), rendered(values));
  for (const version of ["1.31", "1.35"]) {
    const words = [checker("kubernetes-validate"), "--strict", "-k", version, "objects.yml"];
    expect(run(directory.path, words).match(/ passed /g)).toHaveLength(count);
  }
});

test.each([
  "nodes=2",
  "replicas=5",
  "archive.target=/mnt/archive",
  "tls.enabled=true",
  "shards=99999",
  "archive.keep=week",
  "storage.size=20GB",
  "nodeSelector.a=true",
])("the chart refuses %s", (values) => expect(() => rendered(values)).toThrow(/schema/));

test("the chart takes options that are numbers, but none that it sets itself", () => {
  expect(rendered("options.max-clients=2000000")).toContain('BASALT_MAX_CLIENTS, value: "2000000"');
  expect(() => rendered("options.data-dir=/x")).toThrow("The chart sets --data-dir itself");
});

test.each(["my.db", "1db", "a".repeat(53)])("the chart refuses the name %s", (name) => {
  expect(() => helm(["template", name], "nodes=3")).toThrow("Pods are named after the release");
});

test("the pods of kubernetes.yml serve one database, and one stops only when the others are up", async () => {
  const secrets = { basalt: { password: "a password\n", "cluster-secret": "a secret of the nodes\n" } };
  pods = new LocalPods(directory.path, deployFile("kubernetes.yml"), secrets, () => "");
  const { nodes } = pods;
  for (const node of nodes) node.start();
  for (const [at, node] of nodes.entries()) {
    await node.whenReady();
    const increment = ["redis-cli", "-h", node.address, "incr", "visits"];
    expect(run(DEPLOY, increment)).toContain("NOAUTH");
    expect(run(DEPLOY, increment, { REDISCLI_AUTH: "a password" })).toBe(`${at + 1}\n`);
    expect(node.process!.output).not.toMatch(/"level":"(error|fatal)"|BASALT_/);
  }
  expect(await nodes[2]!.stop()).toBe(0);
  const stopped = nodes[1]!.stop();
  expect(await Promise.race([stopped, sleep(10_000, "waits")])).toBe("waits");
  nodes[2]!.start();
  expect(await stopped).toBe(0);
});

function certificate(name: string): Record<string, string> {
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";
  const script = `openssl req -x509 ${key} -subj /CN=authority -keyout ca.key -out ca.crt &&
    openssl req ${key} -subj /CN=${name} -addext subjectAltName=DNS:${name} -keyout tls.key -out tls.csr &&
    openssl x509 -req -in tls.csr -CA ca.crt -CAkey ca.key -copy_extensions copy -out tls.crt`;
  run(directory.path, ["sh", "-c", script]);
  const read = (file: string) => [file, readFileSync(join(directory.path, file), "utf8")] as const;
  return Object.fromEntries(["tls.crt", "tls.key", "ca.crt"].map(read));
}

test("four pods with TLS and an archive go through a rolling restart, and lose no write", async () => {
  const s3 = await startS3(join(directory.path, "s3"));
  endings.push(s3.stop);
  const [clients, key] = [certificate("shop"), { "archive.key": "ab".repeat(32) }];
  const secrets = { nodes: certificate("node"), clients, aws: DUMMY_AWS, key };
  const objects = rendered(`${EVERYTHING},archive.s3Endpoint=${s3.endpoint}`);
  pods = new LocalPods(directory.path, objects, secrets, (id) => `zone-${id % 3}`);
  const { nodes, jobs } = pods;
  for (const node of nodes) node.start();
  for (const node of nodes) await node.whenReady();
  expect(await jobs[0]!.exec(jobs[0]!.words)).toEqual({
    code: 0,
    output: expect.stringContaining("archives to"),
  });
  const [password, tls] = [pods.secrets["shop"]!["password"]!, { ca: clients["ca.crt"], servername: "shop" }];
  const connections = nodes.map(
    ({ address }) => new Redis({ host: address, password, tls, lazyConnect: true }),
  );
  endings.push(() => connections.forEach((each) => each.disconnect()));

  let writes = 0;
  for (const [at, node] of [...nodes.entries()].reverse()) {
    const client = connections[(at + 1) % nodes.length]!;
    const state = { isReplaced: false };
    const writing = async (): Promise<void> => {
      for (; !state.isReplaced; await sleep(20)) expect(await client.incr("writes")).toBe(++writes);
      client.disconnect();
    };
    const replacing = async (): Promise<void> => {
      expect(await node.stop()).toBe(0);
      node.start();
      await node.whenReady();
    };
    await Promise.all([
      writing(),
      replacing().finally(() => {
        state.isReplaced = true;
      }),
    ]);
  }
  const said = async (...words: string[]) => (await nodes[3]!.exec(["basalt", ...words])).output;
  expect((await said("nodes", "list")).match(/zone-\d/g)).toEqual(["zone-1", "zone-2", "zone-0", "zone-1"]);
  expect(await nodes[0]!.exec(["basalt", "archive", "verify"])).toMatchObject({ code: 0 });
});
