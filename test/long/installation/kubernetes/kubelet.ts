// Stands in for the kubelets of some machines, for a provisioner of volumes, and for DNS. It polls one namespace of a real API server.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../../../support/cluster/deadlines";
import { ENTRY, REPOSITORY } from "../../../support/processes/basalt-process";
import { run } from "../programs";
import type { ControlPlane } from "./control-plane";
import type { Claim, EndpointSlice, PodObject, Service, Stored, Stores } from "./objects";
import { PodProcess } from "./pod-process";

const POLL_MS = 400;
/** The hosts file is overwritten in place and never shrinks, so no lookup finds it empty. */
const HOSTS_BYTES = 4096;

export class Kubelet {
  /** All pods that have ever run, by their uid. */
  readonly pods = new Map<string, PodProcess>();
  private readonly reported = new Map<string, string>();
  private readonly provisioned = new Set<string>();
  private readonly core: string;

  /** It changes the network and /etc/hosts, so the process needs namespaces of its own for both. */
  constructor(
    private readonly plane: ControlPlane,
    private readonly directory: string,
    private readonly namespace: string,
  ) {
    this.core = `/api/v1/namespaces/${namespace}`;
    writeFileSync(join(directory, "hosts"), "127.0.0.1 localhost\n");
    writeFileSync(join(directory, "nsswitch.conf"), "hosts: files\n");
    const mounts = "for file in hosts nsswitch.conf; do mount --bind $file /etc/$file; done";
    run(directory, ["sh", "-ec", `ip link set lo up; ip address add 10.1.0.1/16 dev lo; ${mounts}`]);
    mkdirSync(join(directory, "bin"));
    // As in a release package, the command builds nothing.
    const command = `#!/bin/sh\nexec '${join(REPOSITORY, "scripts", "node")}' '${ENTRY}' "$@"\n`;
    writeFileSync(join(directory, "bin", "basalt"), command, { mode: 0o755 });
  }

  /** Adds a machine in each of these zones. */
  async addMachines(zones: readonly string[]): Promise<void> {
    const capacity = { cpu: "8", memory: "32Gi", pods: "10" };
    for (const [at, zone] of zones.entries()) {
      const name = `machine-${at + 1}`;
      const labels = { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone };
      const status = { capacity, allocatable: capacity, conditions: [{ type: "Ready", status: "True" }] };
      await this.plane.call("POST", "/api/v1/nodes", { metadata: { name, labels }, status });
      await this.plane.call("PATCH", `/api/v1/nodes/${name}`, { spec: { taints: null } });
    }
  }

  /** The latest pod with this name. */
  pod(name: string): PodProcess | undefined {
    return [...this.pods.values()].findLast(({ pod }) => pod.metadata.name === name);
  }

  async run(): Promise<never> {
    for (; ; await pause(POLL_MS)) {
      const pods = await this.plane.list<PodObject>(`${this.core}/pods`);
      const stores = await this.readStores();
      await Promise.all([this.publishNames(), ...stores.claims.map((claim) => this.provide(claim))]);
      const placed = pods.filter(({ spec }) => spec.nodeName !== undefined);
      await Promise.all(placed.map((pod) => this.sync(pod, stores).catch(ignoreGone)));
    }
  }

  private async readStores(): Promise<Stores> {
    const { plane, core } = this;
    const read = async (path: string, decode: (text: string) => string) => {
      const entries = (await plane.list<Stored>(`${core}/${path}`)).map(({ metadata, data = {} }) => {
        const decoded = Object.entries(data).map(([key, text]) => [key, decode(text)] as const);
        return [metadata.name, Object.fromEntries(decoded)] as const;
      });
      return new Map(entries);
    };
    return {
      secrets: await read("secrets?fieldSelector=type%3DOpaque", atob),
      configMaps: await read("configmaps", String),
      claims: await plane.list<Claim>(`${core}/persistentvolumeclaims`),
    };
  }

  private async provide({ metadata: { name, namespace, uid }, spec }: Claim): Promise<void> {
    if (this.provisioned.has(uid)) return;
    this.provisioned.add(uid);
    const volume = {
      storageClassName: spec.storageClassName,
      capacity: spec.resources.requests,
      accessModes: ["ReadWriteOnce"],
      claimRef: { name, namespace, uid },
      hostPath: { path: "/unused" },
    };
    await this.plane.call("POST", "/api/v1/persistentvolumes", { metadata: { name: uid }, spec: volume });
    // The controller would look at the claim again only after fifteen seconds.
    await this.plane.call("PATCH", `${this.core}/persistentvolumeclaims/${name}`, {
      spec: { volumeName: uid },
    });
  }

  /** Each pod gets a new address, as in most networks of Kubernetes. */
  private async sync(pod: PodObject, stores: Stores): Promise<void> {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const running =
      this.pods.get(uid) ?? new PodProcess(pod, `10.1.1.${this.pods.size + 1}`, this.directory, stores);
    this.pods.set(uid, running);
    const path = `${this.core}/pods/${name}`;
    if (running.phase === "ended")
      return void (await this.plane.call("DELETE", path, { gracePeriodSeconds: 0, preconditions: { uid } }));
    if (running.phase === "ending") return;
    if (deletionTimestamp !== undefined) return void running.end();
    running.update(stores);
    const [phase, isReady] =
      running.phase === "succeeded" ? ["Succeeded", false] : ["Running", await running.isReady()];
    if (this.reported.get(uid) === `${phase} ${isReady}`) return;
    this.reported.set(uid, `${phase} ${isReady}`);
    const ready = {
      type: "Ready",
      status: isReady ? "True" : "False",
      lastTransitionTime: new Date().toISOString(),
    };
    const status = { phase, podIP: running.address, podIPs: [{ ip: running.address }], conditions: [ready] };
    await this.plane.call("PATCH", `${path}/status`, { metadata: { uid }, status });
  }

  /** A pod has a name if the real controller has published it. Short names stand for the search path of the pods. */
  private async publishNames(): Promise<void> {
    const { plane, core, namespace } = this;
    const line = (address: string, name: string): string => `${address} ${name}.${namespace}.svc ${name}\n`;
    const services = (await plane.list<Service>(`${core}/services`)).filter(
      ({ spec }) => spec.clusterIP !== "None",
    );
    const slices = await plane.list<EndpointSlice>(
      `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
    );
    const lines = slices.flatMap(({ metadata, endpoints }) =>
      (endpoints ?? [])
        .filter(({ hostname, conditions }) => hostname !== undefined && conditions.ready === true)
        .map(({ addresses, hostname }) =>
          line(addresses[0]!, `${hostname}.${metadata.labels!["kubernetes.io/service-name"]}`),
        ),
    );
    const all = [
      "127.0.0.1 localhost\n",
      ...services.map(({ metadata, spec }) => line(spec.clusterIP, metadata.name)),
      ...lines,
    ];
    writeFileSync(join(this.directory, "hosts"), all.join("").padEnd(HOSTS_BYTES, "\n"), { flag: "r+" });
  }
}

/** The pod may have been deleted or replaced since it was listed. */
function ignoreGone(error: Error): void {
  if (!/^40[49] /.test(error.message)) throw error;
}
