// Checks the Helm chart against Kubernetes's schemas. kubernetes.test.ts runs it.
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseAllDocuments } from "yaml";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { DEPLOY, deployFile } from "./deployed-nodes";
import { checker, run } from "./programs";

const EVERYTHING = [
  "nodes=4,tls.nodesSecret=nodes,tls.clientsSecret=clients,options.memory=256MiB,healthWaitSeconds=40",
  "archive.target=s3://backups/chart,archive.credentialsSecret=aws,archive.keySecret=key",
  "storage.className=fast,serviceAccountName=basalt,image.pullSecrets[0]=registry,podAnnotations.a=b",
  "nodeSelector.disk=nvme,tolerations[0].key=database,tolerations[0].operator=Exists",
  "commonLabels.team=shop,podLabels.tier=data,priorityClassName=database,image.pullPolicy=Always,clusterDomain=cluster.local",
  "service.type=LoadBalancer,service.annotations.a=b,service.loadBalancerSourceRanges[0]=10.0.0.0/8,service.ipFamilyPolicy=PreferDualStack",
  "extraEnv[0].name=TZ,extraEnv[0].value=UTC,extraEnvFrom[0].configMapRef.name=more,tls.clientsAuthoritySecret=authority",
  "extraVolumes[0].name=users,extraVolumes[0].secret.secretName=users,extraVolumeMounts[0].name=users,extraVolumeMounts[0].mountPath=/users",
  "podSecurityContext.fsGroup=null,securityContext.runAsUser=1234,tmpVolume.emptyDir.sizeLimit=1Gi",
].join();

let directory: ReturnType<typeof temporaryDirectory>;

beforeEach(() => {
  directory = temporaryDirectory("chart");
});

afterEach(() => directory.remove());

function helm(words: string[], values: string): string {
  return run(DEPLOY, [checker("helm"), ...words, "helm", "--kube-version", "1.31.0", "--set", values]);
}

const rendered = (values: string): string => helm(["template", "shop"], values);

test("kubernetes.yml is generated from the chart", () => {
  const PATH = `${dirname(checker("helm"))}:${process.env["PATH"]}`;
  expect(run(DEPLOY, ["./write-manifest"], { PATH })).toBe(deployFile("kubernetes.yml"));
});

test.each([
  ["the defaults", "nodes=3", 6],
  ["the values of kubernetes.yml", "zones=1,existingSecret=basalt", 5],
  ["every setting", EVERYTHING, 7],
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
  "service.type=Public",
])("the chart refuses %s", (values) => expect(() => rendered(values)).toThrow(/schema/));

test("the chart takes options that are numbers, but none that it sets itself", () => {
  expect(rendered("options.max-clients=2000000")).toContain('BASALT_MAX_CLIENTS, value: "2000000"');
  expect(() => rendered("options.data-dir=/x")).toThrow("The chart sets --data-dir itself");
});

test.each(["my.db", "1db", "a".repeat(53)])("the chart refuses the name %s", (name) => {
  expect(() => helm(["template", name], "nodes=3")).toThrow("Pods are named after the release");
});

function objectOf(kind: string, values: string): unknown {
  const objects = parseAllDocuments(rendered(values)).map((each) => each.toJS() as { kind: string });
  return objects.find((each) => each.kind === kind);
}

test("the usual values reach the pods, and no label changes the selector", () => {
  const values = `${EVERYTHING},podLabels.app\\.kubernetes\\.io/name=other`;
  const set = objectOf("StatefulSet", values);
  const container = {
    securityContext: { runAsUser: 1234, readOnlyRootFilesystem: true },
    env: expect.arrayContaining([
      { name: "TZ", value: "UTC" },
      { name: "NODES_DOMAIN", value: "shop-nodes.$(POD_NAMESPACE).svc.cluster.local" },
    ]) as unknown,
    envFrom: [{ secretRef: { name: "aws" } }, { configMapRef: { name: "more" } }],
  };
  expect(set).toHaveProperty("spec.template.metadata.labels", {
    "app.kubernetes.io/name": "shop",
    team: "shop",
    tier: "data",
  });
  expect(set).toMatchObject({
    spec: { template: { spec: { priorityClassName: "database", containers: [container] } } },
  });
  expect(set).not.toHaveProperty("spec.template.spec.securityContext.fsGroup");
  expect(objectOf("Job", values)).toHaveProperty("spec.template.metadata.labels", {
    team: "shop",
    tier: "data",
  });
  expect(objectOf("Service", values)).toHaveProperty("spec.type", "LoadBalancer");
});

test("a ServiceMonitor scrapes the nodes in a job that the alert rules know", () => {
  expect(objectOf("ServiceMonitor", "nodes=3")).toBeUndefined();
  expect(
    objectOf("ServiceMonitor", "serviceMonitor.enabled=true,serviceMonitor.labels.release=prometheus"),
  ).toMatchObject({
    metadata: { labels: { release: "prometheus" } },
    spec: {
      endpoints: [
        { port: "metrics", relabelings: [{ targetLabel: "job", replacement: "basalt/default/shop" }] },
      ],
    },
  });
});

test("a pod waits for minReadySeconds itself where Kubernetes would not", () => {
  const on = (version: string): string =>
    run(DEPLOY, [
      checker("helm"),
      "template",
      "shop",
      "helm",
      "--kube-version",
      version,
      "--set",
      "minReadySeconds=45",
    ]);
  expect(on("1.33.5-eks-1")).toMatch(/terminationGracePeriodSeconds: 705[^]*"645"[^]*sleep 45\n/);
  expect(on("1.34.0-gke.1")).not.toContain("sleep 45");
});
