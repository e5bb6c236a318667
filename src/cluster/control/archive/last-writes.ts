// Before a node stops, it makes sure that the cluster's last writes reach the archive. The other nodes see to that if each shard keeps a
// majority without the nodes that are stopping. Otherwise this is the last chance:
//
//   1. All nodes refuse writes to the shards that are about to lose their majority. So no write is acknowledged after step 2.
//   2. The leader of group 1 brings the window up to this moment.
//   3. All nodes learn of that. One that stops later cannot find it out by itself, because it has no majority.
import { nodeOfReplica } from "../../../base/primitives/index";
import { presentGroups } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import type { WindowKeeper } from "./window-keeper";

export interface StopQuestion {
  readonly step: "ask" | "hold" | "pass" | "done";
  readonly groups: readonly number[];
}

export interface StopReply {
  readonly isStopping?: boolean;
  /** Absent if the node has no keeper. */
  readonly hasPassed?: boolean | undefined;
}

export interface LastWritesOptions extends Needs<
  "self" | "group" | "sites" | "catalog" | "readOnly" | "scheduler" | "clock" | "logger"
> {
  readonly keeper: () => WindowKeeper | undefined;
  /** undefined if the node does not answer. */
  readonly ask: (node: number, question: StopQuestion, timeoutMs: number) => Promise<StopReply | undefined>;
}

const ASK_MS = 1000;
/** A hold outlasts the process of the node that has asked for it. */
const HOLD_MS = 3000;
/** For the writes that were admitted before the hold. */
const SETTLE_MS = 200;
/** A supervisor waits for a minute. */
const WAIT_MS = { leader: 5000, heldUp: 3000, slowStore: 40_000 } as const;
const RETRY_MS = 100;

export class LastWrites {
  isStopping = false;
  private endHold: (() => void) | undefined;
  /** The archive has all writes of these groups, unless group 1 has committed anything after the hold. */
  private saved: { readonly groups: readonly number[]; commitIndex: number } | undefined;

  constructor(private readonly options: LastWritesOptions) {}

  /** Call this when the node's own clients have left. */
  async save(): Promise<void> {
    const { self, group, scheduler, logger, ask } = this.options;
    const { voters, learners } = group.configuration;
    const nodes = [...voters, ...learners].map(nodeOfReplica);
    const tell = (
      step: StopQuestion["step"],
      groups: readonly number[],
    ): Promise<(StopReply | undefined)[]> =>
      Promise.all(nodes.map((node) => ask(node, { step, groups }, ASK_MS)));
    const replies = await tell("ask", []);
    const running = nodes.filter((_, at) => replies[at] !== undefined);
    const staying = nodes.filter(
      (node, at) => node !== self && replies[at] && replies[at].isStopping !== true,
    );
    const groups = this.withoutMajority(staying);
    if (groups.length === 0 || this.hasSaved(groups)) return;

    if (this.withoutMajority(running).length === 0) {
      await tell("hold", groups);
      if (nodes.length > 1) await this.sleep(SETTLE_MS);
      const outcomes: boolean[] = [];
      void this.pass(groups).then((hasPassed) => outcomes.push(hasPassed));
      while (!(await eventually(scheduler, ASK_MS, () => outcomes.length > 0 || this.hasSaved(groups))))
        await tell("hold", groups);
      if (outcomes.includes(true)) await tell("done", groups);
    }
    if (this.hasSaved(groups)) return logger.info("the archive has the last writes");
    logger.warn(
      { advice: "Start the cluster again before you promote a standby or restore the latest moment." },
      "this node stops, but the archive may lack the last writes",
    );
  }

  async answer({ step, groups }: StopQuestion): Promise<StopReply> {
    if (step === "pass")
      return { hasPassed: await this.options.keeper()?.passesNow(WAIT_MS.heldUp, WAIT_MS.slowStore) };
    if (step !== "ask") this.hold(groups);
    if (step === "done") this.saved = { groups, commitIndex: Infinity };
    return { isStopping: this.isStopping };
  }

  private hold(groups: readonly number[]): void {
    const { readOnly, scheduler, group } = this.options;
    const release = readOnly.hold(groups);
    const end = (): void => {
      release();
      if (this.endHold !== end) return;
      if (this.saved?.commitIndex === Infinity) this.saved.commitIndex = group.status.commitIndex;
    };
    this.endHold = end;
    scheduler.after(HOLD_MS, end);
  }

  private hasSaved(groups: readonly number[]): boolean {
    const { saved } = this;
    if (saved === undefined || this.options.group.status.commitIndex > saved.commitIndex) return false;
    return groups.every((group) => saved.groups.includes(group));
  }

  private async pass(groups: readonly number[]): Promise<boolean> {
    const { sites, clock, ask } = this.options;
    for (
      const endMs = clock.monotonicMs() + WAIT_MS.leader;
      clock.monotonicMs() < endMs && !this.hasSaved(groups);
    ) {
      const reply = await ask(sites[0]!.leader, { step: "pass", groups }, WAIT_MS.slowStore + ASK_MS);
      if (reply?.hasPassed === true) return true;
      // Nodes that stop together hand their leaderships to one another.
      await this.sleep(RETRY_MS);
    }
    return false;
  }

  private withoutMajority(nodes: readonly number[]): readonly number[] {
    const { catalog } = this.options.catalog.routes;
    return presentGroups(catalog).filter((id) => {
      const { voters } =
        catalog.groups.find((each) => each.id === id)?.replicas ?? this.options.group.configuration;
      return 2 * voters.filter((voter) => nodes.includes(nodeOfReplica(voter))).length <= voters.length;
    });
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resume) => void this.options.scheduler.after(ms, resume));
  }
}
