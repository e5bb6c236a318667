// Runs the container of a pod as a process. It gets an address of its own, and folders in the place of its mounts.
// Commands, variables, ports and hooks stay as they are.
import { execFile, spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { mkdirSync, openSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../../../support/cluster/deadlines";
import { imageNode } from "../deployed-nodes";
import type { Container, PodObject, Stores, Texts } from "./objects";

const RESTART_MS = 1000;

export class PodProcess {
  /** `ending`: the pod was deleted, and its hook or its process still runs. */
  phase: "running" | "succeeded" | "ending" | "ended" = "running";
  /** Of the processes that have ended. */
  readonly exitCodes: (number | null)[] = [];
  private readonly container: Container;
  private environment: Texts = {};
  private child: ChildProcess | undefined;
  private readonly exited: Promise<void>;

  constructor(
    readonly pod: PodObject,
    readonly address: string,
    private readonly directory: string,
    private stores: Stores,
  ) {
    [this.container] = pod.spec.containers;
    this.update(stores);
    this.exited = this.runAgainAndAgain();
  }

  /** As in Kubernetes, the files of a running pod follow its secrets. */
  update(stores: Stores): void {
    this.stores = stores;
    for (const { name, projected } of this.pod.spec.volumes) {
      const folder = this.folderOf(name);
      mkdirSync(folder, { recursive: true });
      if (projected === undefined) continue;
      const files = projected.sources.flatMap(({ secret }) => {
        const data = stores.secrets.get(secret.name)!;
        return secret.items?.map(({ key, path }) => [path, data[key]!] as const) ?? Object.entries(data);
      });
      for (const [path, contents] of files) {
        writeFileSync(`${folder}.next`, contents);
        renameSync(`${folder}.next`, join(folder, path));
      }
      for (const file of readdirSync(folder))
        if (!files.some(([path]) => path === file)) rmSync(join(folder, file));
    }
  }

  async isReady(): Promise<boolean> {
    const { readinessProbe, ports = [] } = this.container;
    const port = ports.find(({ name }) => name === readinessProbe?.httpGet.port)?.containerPort;
    if (readinessProbe === undefined) return true;
    const url = `http://${this.address}:${port}${readinessProbe.httpGet.path}`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(2000) }).catch(() => undefined);
    await answer?.body?.cancel();
    return answer?.ok === true;
  }

  /** As `kubectl exec`. The variable stands for the pod's own 127.0.0.1. */
  exec([program = "", ...words]: readonly string[]): Promise<{ code: unknown; output: string }> {
    const env = { BASALT_ADDRESS: `${this.address}:7379`, ...this.environment };
    return new Promise((resolve) => {
      execFile(program, words, { env }, (error, out, err) =>
        resolve({ code: error?.code ?? 0, output: out + err }),
      );
    });
  }

  /** Runs the hook, and then sends SIGTERM. */
  async end(): Promise<void> {
    const hook = this.phase === "running" ? this.container.lifecycle?.preStop.exec.command : undefined;
    this.phase = "ending";
    if (hook !== undefined) await this.exec(hook);
    this.child?.kill("SIGTERM");
    await this.exited;
    this.phase = "ended";
  }

  /** The process dies, and does not start again. With `ended`, the pod's object goes, too. */
  kill(phase: "ending" | "ended"): void {
    this.phase = phase;
    this.child?.kill("SIGKILL");
  }

  private async runAgainAndAgain(): Promise<void> {
    const { command = imageNode([]).words, args = [] } = this.container;
    const [program = "", ...words] = [...command, ...args.map((word) => this.local(word))];
    const log = openSync(join(this.directory, `${this.pod.metadata.name}.log`), "a");
    while (this.phase === "running") {
      this.environment = this.variables();
      const child = spawn(program, words, { env: this.environment, stdio: ["ignore", log, log] });
      this.child = child;
      this.exitCodes.push(await new Promise<number | null>((resolve) => child.once("exit", resolve)));
      if (this.phase !== "running") return;
      if (child.exitCode === 0 && this.pod.spec.restartPolicy !== "Always") this.phase = "succeeded";
      else await pause(RESTART_MS);
    }
  }

  private variables(): Texts {
    const { container, stores } = this;
    const { namespace, labels = {} } = this.pod.metadata;
    const all: Texts = { ...imageNode().environment, BASALT_HOST: this.address, TMPDIR: "/tmp" };
    for (const { secretRef } of container.envFrom ?? [])
      Object.assign(all, stores.secrets.get(secretRef.name));
    for (const { name, value = "", valueFrom: { fieldRef, configMapKeyRef } = {} } of container.env) {
      const label = /^metadata\.labels\['(.*)'\]$/.exec(fieldRef?.fieldPath ?? "")?.[1];
      if (configMapKeyRef !== undefined)
        all[name] = stores.configMaps.get(configMapKeyRef.name)?.[configMapKeyRef.key] ?? "";
      else if (fieldRef !== undefined) all[name] = label === undefined ? namespace : (labels[label] ?? "");
      else all[name] = value.replace(/\$\((\w+)\)/g, (whole, other: string) => all[other] ?? whole);
    }
    const local = Object.entries(all).map(([name, text]) => [name, this.local(text)] as const);
    return { ...Object.fromEntries(local), PATH: `${join(this.directory, "bin")}:${process.env["PATH"]}` };
  }

  /** A volume belongs to its claim. All pods must find the archive's key at one path, so they share the folder of their secrets. */
  private folderOf(volume: string): string {
    const { persistentVolumeClaim, projected } = this.pod.spec.volumes.find(({ name }) => name === volume)!;
    const claim = this.stores.claims.find(
      ({ metadata }) => metadata.name === persistentVolumeClaim?.claimName,
    );
    return join(
      this.directory,
      "volumes",
      projected === undefined ? `${volume}-${(claim ?? this.pod).metadata.uid}` : volume,
    );
  }

  /** Turns a path in the container, also after a flag's `=`, into one on this machine. */
  private local(text: string): string {
    const mount = this.container.volumeMounts.find(({ mountPath }) =>
      text.replace(/^--[\w-]+=/, "").startsWith(mountPath),
    );
    return mount === undefined ? text : text.replace(mount.mountPath, this.folderOf(mount.name));
  }
}
