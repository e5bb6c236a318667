// Runs the pods of rendered manifests as local processes, in the place of Kubernetes. Each pod gets a folder as its root, and a loopback
// address as its host. Commands, variables, probes and ports stay as they are.
import { execFile } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { DEFAULT_API_PORTS, optionName } from "../../../src/config/index";
import { eventually } from "../../cluster/deadlines";
import { ENTRY, REPOSITORY } from "../../integration/support/basalt-process";
import { imageNode } from "./deployed-nodes";
import { StartedCommand, USER_ENVIRONMENT } from "./programs";

type Texts = Record<string, string>;
type Probe = { httpGet: { path: string; port: string } };

interface Container extends Record<`${"startup" | "liveness" | "readiness"}Probe`, Probe> {
  command?: string[];
  args?: string[];
  env: { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  envFrom?: { secretRef: { name: string } }[];
  ports: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string }[];
  lifecycle: { preStop: { exec: { command: string[] } } };
}

interface PodSpec {
  containers: [Container];
  volumes: {
    name: string;
    projected: { sources: { secret: { name: string; items?: { key: string; path: string }[] } }[] };
  }[];
}

interface Manifest {
  kind: string;
  metadata: { name: string };
  data: Texts;
  spec: { serviceName: string; replicas: number; ordinals: { start: number }; template: { spec: PodSpec } };
}

export class LocalPods {
  readonly nodes: Pod[];
  readonly jobs: Pod[];
  readonly secrets: Record<string, Texts>;
  private readonly addresses = new Map<string, string>();

  /** `secrets` exist beforehand. `zoneOf` returns "" where Kubernetes does not label its pods. */
  constructor(
    readonly directory: string,
    rendered: string,
    secrets: Record<string, Texts>,
    zoneOf: (id: number) => string,
  ) {
    const manifests = parseAllDocuments(rendered).map((each) => each.toJS() as Manifest);
    const all = (kind: string) => manifests.filter((each) => each.kind === kind);
    const decoded = (data: Texts) => Object.entries(data).map(([key, text]) => [key, atob(text)] as const);
    const own = all("Secret").map(({ metadata, data }) => [metadata.name, Object.fromEntries(decoded(data))]);
    this.secrets = { ...secrets, ...(Object.fromEntries(own) as Record<string, Texts>) };
    mkdirSync(join(directory, "bin"));
    // As in a release package, the command builds nothing.
    const command = `#!/bin/sh\nexec '${join(REPOSITORY, "scripts", "node")}' '${ENTRY}' "$@"\n`;
    writeFileSync(join(directory, "bin", "basalt"), command, { mode: 0o755 });
    const { metadata, spec } = all("StatefulSet")[0]!;
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;
    const ids = Array.from({ length: spec.replicas }, (_, at) => spec.ordinals.start + at);
    for (const id of ids)
      this.addresses.set(`${metadata.name}-${id}.${spec.serviceName}`, `${network}.${id}`);
    this.nodes = ids.map((id) => {
      const labels = {
        "apps.kubernetes.io/pod-index": String(id),
        "topology.kubernetes.io/zone": zoneOf(id),
      };
      return new Pod(this, `${network}.${id}`, spec.template.spec, labels);
    });
    this.jobs = all("Job").map((job) => new Pod(this, `${network}.200`, job.spec.template.spec, {}));
  }

  resolved(text: string): string {
    return [...this.addresses].reduce((changed, [host, address]) => changed.replaceAll(host, address), text);
  }
}

export class Pod {
  process: StartedCommand | undefined;
  private readonly container: Container;
  private readonly environment: Texts;

  constructor(
    private readonly pods: LocalPods,
    readonly address: string,
    { containers: [container], volumes }: PodSpec,
    labels: Texts,
  ) {
    this.container = container;
    for (const { name, projected } of volumes) {
      const folder = this.local(container.volumeMounts.find((mount) => mount.name === name)!.mountPath);
      mkdirSync(folder, { recursive: true });
      for (const { secret } of projected.sources) {
        const data = pods.secrets[secret.name]!;
        for (const { key, path } of secret.items ?? Object.keys(data).map((key) => ({ key, path: key })))
          writeFileSync(join(folder, path), data[key]!);
      }
    }
    // The tests' environment closes these ports.
    const ports = Object.entries(DEFAULT_API_PORTS).map(([key, port]) => [
      `BASALT_${optionName(key).toUpperCase().replaceAll("-", "_")}`,
      String(port),
    ]);
    const variables = { ...(Object.fromEntries(ports) as Texts), ...imageNode().environment };
    for (const { secretRef } of container.envFrom ?? [])
      Object.assign(variables, pods.secrets[secretRef.name]);
    for (const { name, value, valueFrom } of container.env)
      variables[name] =
        value?.replace(/\$\((\w+)\)/, (_all, other: string) => variables[other]!) ??
        labels[/^metadata\.labels\['(.*)'\]$/.exec(valueFrom!.fieldRef.fieldPath)![1]!]!;
    this.environment = Object.fromEntries(
      Object.entries(variables).map(([name, text]) => [name, this.local(text)]),
    );
    this.environment["PATH"] = `${join(pods.directory, "bin")}:${process.env["PATH"]}`;
  }

  get words(): string[] {
    const { command = imageNode([]).words, args = [] } = this.container;
    return [...command, ...args.map((word) => this.local(word))];
  }

  start(): void {
    this.process = new StartedCommand(this.pods.directory, this.words, this.environment);
  }

  async whenReady(): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe, ports } = this.container;
    await this.process!.ready;
    for (const { httpGet } of [startupProbe, livenessProbe, readinessProbe]) {
      const { containerPort } = ports.find(({ name }) => name === httpGet.port)!;
      const url = `http://${this.address}:${containerPort}${httpGet.path}`;
      await eventually(60_000, `${url} still fails`, async () => (await fetch(url)).ok || undefined);
    }
    for (const { containerPort } of ports) {
      const socket = connect(containerPort, this.address);
      await once(socket, "connect");
      socket.destroy();
    }
  }

  /** As `kubectl exec`. The variable stands for the pod's own 127.0.0.1. */
  exec([program = "", ...words]: readonly string[]): Promise<{ code: unknown; output: string }> {
    const env = { ...USER_ENVIRONMENT, BASALT_ADDRESS: `${this.address}:7379`, ...this.environment };
    return new Promise((resolve) => {
      execFile(program, words, { env }, (error, out, err) =>
        resolve({ code: error?.code ?? 0, output: out + err }),
      );
    });
  }

  /** Resolves with the exit code of the node. */
  async stop(): Promise<number | null> {
    const { code, output } = await this.exec(this.container.lifecycle.preStop.exec.command);
    if (code !== 0) throw new Error(`The hook before the stop has given up:\n${output.slice(-2000)}`);
    this.process!.signal("SIGTERM");
    return this.process!.exited;
  }

  /** All pods must find the archive's key at one path, so they share the folder of their secrets. */
  private local(text: string): string {
    const { directory } = this.pods;
    return this.pods
      .resolved(text)
      .replace(/^0\.0\.0\.0$/, this.address)
      .replace(/^\/data\b/, join(directory, this.address))
      .replace("/run/secrets", join(directory, "secrets"));
  }
}
