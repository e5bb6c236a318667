// The life of a release, from `helm install` to `helm uninstall`. kubernetes.test.ts runs this program in namespaces of its own.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pause, within } from "../../../support/cluster/deadlines";
import { DUMMY_AWS } from "../../../support/processes/archive-commands";
import { BUCKET, startS3 } from "../../archive/s3-server";
import { DEPLOY } from "../deployed-nodes";
import { ControlPlane } from "./control-plane";
import { CountingLoad } from "./counting-load";
import { Kubelet } from "./kubelet";
import type { PodProcess } from "./pod-process";

const directory = process.argv[2]!;
const plane = new ControlPlane(directory);
const kubelet = new Kubelet(plane, directory, "shop");
const CHART = join(DEPLOY, "helm");
const STEP_MS = 120_000;
const KEY = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";
const STORAGE_CLASS = {
  metadata: { name: "folders", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "example.com/folders",
  allowVolumeExpansion: true,
};

const sh = (line: string): Promise<string> =>
  within(STEP_MS, `this has not ended: ${line}`, plane.shell(line));
const upgrade = (values: string): Promise<string> =>
  sh(`helm upgrade db ${CHART} --reuse-values --set ${values}`);
const pod = (id: number): PodProcess => kubelet.pod(`db-${id}`)!;
const basalt = (id: number, words: string) => pod(id).exec(["basalt", ...words.split(" ")]);
const secret = async (key: string): Promise<string> =>
  atob(await sh(`kubectl get secret db -o jsonpath='{.data.${key}}'`));

function until(aim: string, isSo: () => boolean | Promise<boolean>): Promise<true> {
  return eventually(STEP_MS, aim, async () => ((await isSo()) ? true : pause(500).then(() => undefined)));
}

async function succeed(id: number, words: string): Promise<string> {
  const { code, output } = await basalt(id, words);
  assert.equal(code, 0, output);
  return output;
}

async function untilHealthy(nodes: number): Promise<void> {
  await sh("kubectl rollout status statefulset/db");
  await until(`the cluster is not healthy with ${nodes} nodes`, async () => {
    const { code, output } = await basalt(1, "status");
    return code === 0 && output.match(/ up$/gm)?.length === nodes;
  });
}

function untilReplaced(old: PodProcess): Promise<true> {
  return until("the pod is not replaced", () => kubelet.pod(old.pod.metadata.name) !== old);
}

/** The namespace refuses pods that Kubernetes's strictest standard does not allow. */
async function prepare(): Promise<void> {
  await kubelet.addMachines(["a", "b", "c", "a", "b", "c"]);
  await plane.call("POST", "/apis/storage.k8s.io/v1/storageclasses", STORAGE_CLASS);
  const aws = Object.entries(DUMMY_AWS).map(([name, value]) => `--from-literal=${name}=${value}`);
  await sh(`kubectl create namespace shop; kubectl config set-context test --namespace shop
    kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted
    kubectl create priorityclass database --value 1000
    for name in nodes clients; do
      mkdir $name; cd $name
      openssl req -x509 ${KEY} -subj /CN=authority -keyout ../$name.key -out ca.crt
      openssl req ${KEY} -subj /CN=db -addext subjectAltName=DNS:db -keyout tls.key |
        openssl x509 -req -CA ca.crt -CAkey ../$name.key -copy_extensions copy -out tls.crt
      kubectl create secret generic $name --from-file=.; cd ..
    done
    kubectl create secret generic aws ${aws.join(" ")}
    kubectl create secret generic key --from-literal=archive.key=${"ab".repeat(32)}`);
}

async function install(s3Endpoint: string): Promise<void> {
  const values = [
    "minReadySeconds=1,options.memory=256MiB,priorityClassName=database,podSecurityContext.fsGroup=null,service.type=NodePort",
    "commonLabels.team=shop,tls.nodesSecret=nodes,tls.clientsSecret=clients",
    `archive.target=s3://${BUCKET}/chart,archive.credentialsSecret=aws,archive.keySecret=key,archive.s3Endpoint=${s3Endpoint}`,
  ];
  await sh(`helm install db ${CHART} --set ${values.join()}`);
  await untilHealthy(3);
  const zones = [1, 2, 3].map((id) => Number(pod(id).pod.spec.nodeName!.at(-1)) % 3);
  assert.equal(new Set(zones).size, 3, "the pods are in three zones");
}

const STEPS: Record<string, (load: CountingLoad) => Promise<void>> = {
  async "upgrade, with another secret"() {
    const [password, old] = [await secret("password"), await secret("cluster-secret")];
    const before = [1, 2, 3].map(pod);
    const stringData = { "cluster-secret": "the next secret", "previous-cluster-secret": old };
    await sh(`kubectl patch secret db --patch '${JSON.stringify({ stringData })}'`);
    await upgrade("image.tag=next");
    await untilHealthy(3);
    assert.deepEqual(
      before.map(({ exitCodes }) => exitCodes),
      [[0], [0], [0]],
    );
    assert.deepEqual(
      [await secret("password"), await secret("cluster-secret")],
      [password, "the next secret"],
    );
    // The pods of the next steps know only the new secret.
    await sh(`kubectl patch secret db --patch '{"data":{"previous-cluster-secret":null}}'`);
  },

  async "drain a machine"() {
    const [drained, waiting] = [pod(2), pod(3)];
    // The pod has no other machine in its zone, so it stays away.
    const zone = await sh(
      `kubectl get node ${drained.pod.spec.nodeName} -o jsonpath='{.metadata.labels.topology\\.kubernetes\\.io/zone}'`,
    );
    await sh(
      `kubectl cordon -l topology.kubernetes.io/zone=${zone}; kubectl drain --delete-emptydir-data ${drained.pod.spec.nodeName}`,
    );
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "db-3" } };
    await assert.rejects(
      plane.call("POST", "/api/v1/namespaces/shop/pods/db-3/eviction", eviction),
      /429.*budget/,
    );
    await sh("kubectl delete pod db-3 --wait=false");
    await pause(5000);
    assert.deepEqual([waiting.phase, waiting.exitCodes], ["ending", []], "the hook keeps the majority");
    await sh(`kubectl uncordon -l topology.kubernetes.io/zone=${zone}`);
    await untilReplaced(waiting);
    await untilHealthy(3);
  },

  async "lose a volume"(load) {
    const lost = pod(1);
    load.avoided.add(lost);
    await sh("kubectl delete pvc data-db-1 --wait=false");
    lost.kill("ended");
    await untilReplaced(lost);
    await untilHealthy(3);
    assert.match(readFileSync(join(directory, "db-1.log"), "utf8"), /the cluster has added this node/);
  },

  async "scale without the chart"() {
    await sh("kubectl scale statefulset/db --replicas 4");
    await until("the added pod runs", () => kubelet.pod("db-4")?.exitCodes[0] === 2);
    assert.match(readFileSync(join(directory, "db-4.log"), "utf8"), /Raise `nodes` from 3/);
  },

  async "grow to four nodes"() {
    const before = [1, 2, 3].map(pod);
    await upgrade("nodes=4");
    await untilHealthy(4);
    assert(
      before.every(({ phase }) => phase === "running"),
      "no pod has restarted",
    );
  },

  async "shrink to three"(load) {
    await succeed(1, "nodes drain 4 --wait");
    load.avoided.add(pod(4));
    await succeed(1, "raft remove 4");
    // Since `kubectl scale`, Helm shares the number of pods with kubectl.
    await upgrade("nodes=3 --force-conflicts");
    await sh("kubectl delete pvc data-db-4");
    await untilHealthy(3);
  },

  async "grow the volumes"() {
    const before = [1, 2, 3].map(pod);
    await sh(`for id in 1 2 3; do kubectl patch pvc data-db-$id --patch '{"spec":{"resources":{"requests":{"storage":"40Gi"}}}}'; done
      kubectl delete statefulset db --cascade=orphan`);
    await upgrade("storage.size=40Gi");
    await untilHealthy(3);
    assert(
      before.every(({ phase }) => phase === "running"),
      "no pod has restarted",
    );
  },
};

/** With one pod gone, the other two would each wait for it. */
async function uninstall(): Promise<void> {
  pod(3).kill("ending");
  await sh("helm uninstall db");
  pod(3).kill("ended");
  await until(
    "a pod is still there",
    async () => (await plane.list("/api/v1/namespaces/shop/pods")).length === 0,
  );
  assert.match(
    await sh("kubectl get pvc,secret -o name"),
    /data-db-1\n.*data-db-2\n.*data-db-3\n[^]*secret\/db\n/,
  );
}

async function timed(name: string, step: Promise<unknown>): Promise<void> {
  const beganMs = performance.now();
  await step;
  console.log(`passed: ${name} (${Math.round((performance.now() - beganMs) / 1000)} s)`);
}

async function live(s3Endpoint: string): Promise<void> {
  await timed("install", install(s3Endpoint));
  const tls = { ca: readFileSync(join(directory, "clients", "ca.crt")), servername: "db" };
  const load = new CountingLoad(kubelet, { password: await secret("password"), tls });
  for (const [name, step] of Object.entries(STEPS)) {
    const { count } = load;
    await timed(name, step(load));
    assert.deepEqual(load.mistakes, []);
    assert(load.count > count, "the clients have gone on");
  }
  await load.stop();
  console.log(
    `${load.count} transactions without an error; the slowest took ${Math.round(load.longestMs)} ms`,
  );
  await Promise.all([succeed(1, "raft check"), succeed(1, "archive verify")]);
  await timed("uninstall", uninstall());
}

async function main(): Promise<void> {
  const [s3] = await Promise.all([
    startS3(join(directory, "s3")),
    timed("start the control plane", plane.start().then(prepare)),
  ]);
  await Promise.race([kubelet.run(), live(s3.endpoint)]);
}

// The end of this process ends all others of its namespace.
main().then(
  () => process.exit(0),
  (error: unknown) => {
    console.error(error);
    process.exit(1);
  },
);
