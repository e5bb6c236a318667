// Starts the servers, clusters, generators and directories of a benchmark. All of them end with the rig.
import { setTimeout as sleep } from "node:timers/promises";
import { execFile, spawn } from "node:child_process";
import type { PromiseWithChild } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { BasaltError } from "../../src/base/primitives/index";
import { GeneratorProcess } from "../load/index";
import type { LoadSpec } from "../load/index";
import { diskDirectory } from "../measure/index";
import type { DataDirectory } from "../measure/index";
import { RunningCluster, ServerProcess, basaltCluster, etcdCluster, serverKinds } from "../servers/index";
import type { ClusterKind, ClusterLayout, ServerKind, ServerProgram } from "../servers/index";
import { Children } from "./children";

/** A new cluster stays idle for this long. Otherwise its nodes would rehearse later, while another server is measured. */
const REHEARSAL_SECONDS = 20;

/** This file is compiled to build/bench/harness/rig.js. */
export const ROOT = join(__dirname, "../../..");

const USUAL_LOAD = {
  workload: "set",
  clients: 50,
  pipeline: 1,
  valueBytes: 64,
  keys: 100_000,
  distribution: "uniform",
  seed: 1,
} as const;

/** A load names only its differences from the usual one. */
export type Load = Partial<LoadSpec> & { readonly port: number };

export function installed(kind: ServerKind): ServerKind {
  if (kind.version() !== undefined) return kind;
  throw new BasaltError("NOT_INSTALLED", `${kind.title} is not installed: ${kind.remedy}.`);
}

/** The Basalt of a source tree. */
export function builtBasalt(root: string): ServerKind {
  const { basalt } = serverKinds(root);
  if (basalt.version() !== undefined) return basalt;
  throw new BasaltError("NOT_BUILT", `There is no built Basalt in ${root}. Run its scripts/setup first.`);
}

export class Rig extends Children {
  readonly kinds = serverKinds(ROOT);
  private readonly directories: string[] = [];
  private chosenData: DataDirectory | undefined;
  private shared: GeneratorProcess | undefined;

  /** `givenDir` is the user's choice for the servers' data. */
  constructor(private readonly givenDir: string | undefined) {
    super();
  }

  get basalt(): ServerKind {
    return installed(this.kinds.basalt);
  }

  get data(): DataDirectory {
    const { givenDir } = this;
    this.chosenData ??= diskDirectory(
      givenDir === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [givenDir],
    );
    return this.chosenData;
  }

  /** An empty directory on the disk of the data. */
  directory(): string {
    this.directories.push(mkdtempSync(join(this.data.path, "basalt-bench-")));
    return this.directories.at(-1)!;
  }

  server(program: ServerProgram = this.basalt): Promise<ServerProcess> {
    return this.started(ServerProcess.start(program, this.data.path, this.environment));
  }

  /** Resolves when shard 1 has a leader. */
  async cluster(
    layout: ClusterLayout = {},
    basalt: ServerProgram = this.basalt,
    idleSeconds = REHEARSAL_SECONDS,
  ): Promise<RunningCluster> {
    const cluster = await this.members(await basaltCluster(basalt, layout));
    if (this.environment["BASALT_REHEARSE"] !== "no") await sleep(1000 * idleSeconds);
    return cluster;
  }

  async etcd(): Promise<RunningCluster> {
    return this.members(await etcdCluster());
  }

  generator(load: Load): Promise<GeneratorProcess> {
    return this.started(GeneratorProcess.start({ ...USUAL_LOAD, ...load }, this.environment));
  }

  async withGenerator<T>(load: Load, use: (generator: GeneratorProcess) => Promise<T>): Promise<T> {
    const generator = await this.generator(load);
    return use(generator).finally(() => this.ended(generator));
  }

  /** Gives the load to one shared generator, because starting a process takes longer than a short load. */
  async connected(load: Load): Promise<GeneratorProcess> {
    if (this.shared !== undefined && this.isRunning(this.shared))
      await this.shared.connect({ ...USUAL_LOAD, ...load });
    else this.shared = await this.generator(load);
    return this.shared;
  }

  async endConnected(): Promise<void> {
    if (this.shared !== undefined) await this.ended(this.shared);
  }

  /** Runs Basalt's command line. */
  command(...words: readonly string[]): PromiseWithChild<unknown> {
    const args = [join(ROOT, "build/src/cli/main.js"), ...words];
    const running = promisify(execFile)(this.basalt.program, args, { env: this.environment });
    void this.adopt(running.child);
    return running;
  }

  /** Runs another benchmark in a process of its own, and returns whether it has succeeded. */
  async benchmark(words: readonly string[], limitMs?: number): Promise<boolean> {
    const args = [join(ROOT, "build/bench/main.js"), ...words, "--dir", this.data.path];
    const child = spawn(process.execPath, args, {
      stdio: ["ignore", "inherit", "inherit"],
      timeout: limitMs,
    });
    // It stops its servers when it gets a signal.
    await this.adopt(child);
    return child.exitCode === 0;
  }

  override async stop(): Promise<void> {
    await super.stop();
    for (const path of this.directories) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  }

  private async members(kind: ClusterKind): Promise<RunningCluster> {
    const cluster = new RunningCluster(
      kind,
      await Promise.all(kind.members.map((each) => this.server(each))),
    );
    await cluster.leader();
    return cluster;
  }
}
