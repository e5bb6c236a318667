// The nodes of one call of `start` or `startCluster`, and all that must be given back when they stop.
import { EmbeddedNode } from "./embedded-node";
import type { BasaltFailure, Controls } from "./entry";
import type { StartRequest } from "./messages";
import type { Settings } from "./options";
import { ReservedPorts } from "./reserved-ports";
import { TemporaryFolder } from "./temporary-folder";

export class NodeSet {
  readonly nodes: EmbeddedNode[] = [];
  readonly ports = new ReservedPorts();
  private reportCrash!: (error: BasaltFailure) => void;
  private readonly crashed = new Promise<BasaltFailure>((resolve) => {
    this.reportCrash = resolve;
  });
  private readonly workingDirectory = process.cwd();
  private unreportedCrash: BasaltFailure | undefined;
  private stopping: Promise<void> | undefined;

  private constructor(
    private readonly settings: Settings,
    private readonly folder: TemporaryFolder | undefined,
  ) {}

  /** `begin` adds the nodes, with their data in `directory`. If it fails, nothing stays behind. */
  static async start(
    settings: Settings,
    begin: (set: NodeSet, directory: string) => Promise<void>,
  ): Promise<NodeSet> {
    const { dataDir } = settings.options;
    const folder = dataDir === undefined ? await TemporaryFolder.make() : undefined;
    const set = new NodeSet(settings, folder);
    try {
      await begin(set, dataDir ?? folder!.path);
    } catch (error) {
      await set.end("kill");
      throw error;
    }
    return set;
  }

  get isStopped(): boolean {
    return this.stopping !== undefined;
  }

  /** Resolves when the node's ports are open. */
  add(name: string, request: StartRequest): Promise<void> {
    const node = new EmbeddedNode(this.nodes.length + 1, request, {
      name,
      workingDirectory: this.workingDirectory,
      heldPipe: this.folder?.pipe,
      log: this.settings.log,
      crashed: (error) => {
        this.unreportedCrash ??= error;
        this.reportCrash(error);
      },
    });
    this.nodes.push(node);
    return node.launch();
  }

  controls(reset: () => Promise<void>): Controls {
    const stop = async (): Promise<void> => {
      // The nodes of a cluster take seconds to hand over their shards, which temporary data do not need.
      const isNeedless = this.nodes.length > 1 && this.folder !== undefined;
      this.stopping ??= this.end(isNeedless ? "kill" : "stop");
      await this.stopping;
      const crash = this.unreportedCrash;
      this.unreportedCrash = undefined;
      if (crash !== undefined) throw crash;
    };
    return { crashed: this.crashed, reset, stop, [Symbol.asyncDispose]: stop };
  }

  private async end(how: "stop" | "kill"): Promise<void> {
    // A node whose start was refused has no process.
    const living = this.nodes.filter(({ state }) => state !== "down");
    await Promise.all(living.map(({ process }) => process[how]()));
    this.ports.release();
    await this.folder?.remove();
  }
}
