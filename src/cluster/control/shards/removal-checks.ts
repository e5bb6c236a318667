// Asks the leaders of all groups whether an emptied group is still needed. It is needed while
//
//   - a transaction in which it takes part is remembered anywhere (transactions/README.md, "Removing a group"), or a round with it is pending, or
//   - it has changes that a feed has not delivered, or
//   - it has receipts, and a node may still ask what became of a forwarded write. Receipts go after a minute. The group can go sooner if
//     every node says that it awaits no answer from it.
//
// A group without keys refuses to prepare any, and gets no new receipts. So an answer stays true, if the group itself is asked first.
import { Layout } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import { hasReceipts } from "../../../database/dispatch/index";
import type { CallHandler, PeerService } from "../../../database/dispatch/index";
import { readPendingPart } from "../../../database/kv/index";
import { takesPart } from "../../../database/transactions/index";
import type { ClusterScope } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import type { Replica } from "./shard-groups";

/** In the order of their numbers in an answer. */
const NEEDS = ["none", "transaction", "receipts", "feed"] as const;
export type Need = (typeof NEEDS)[number] | "noAnswer";

export const QUESTION = Layout.of({ asked: Layout.u32, emptied: Layout.u32 }).format(1);
type Question = LaidOut<typeof QUESTION>;
/** In place of the asked group: the question is about the node's own requests. */
const THE_NODE = 0;
const ANSWER_TIMEOUT_MS = 2000;

export const REMOVAL_SERVICE: PeerService<Question, Need> = {
  name: "removal",
  codec: {
    encodeInput: (question) => QUESTION.toMessage(question),
    // No node has group 0.
    decodeInput: (bytes) => QUESTION.ofMessage(bytes) ?? { asked: 0, emptied: 0 },
    encodeOutput: (need) => Buffer.of(NEEDS.findIndex((each) => each === need)),
    decodeOutput: (bytes) => NEEDS[bytes[0] ?? -1] ?? "noAnswer",
  },
};

export class RemovalChecks {
  constructor(
    private readonly options: ClusterScope,
    /** Whether this node has forwarded a request to the group, and does not know its outcome. */
    private readonly awaits: (group: number) => boolean,
  ) {}

  async needOf(emptied: number): Promise<Need> {
    const own = await this.ask(emptied, emptied);
    if (own !== "none" && (own !== "receipts" || (await this.isAwaited(emptied)))) return own;
    const others = this.options.sites.filter(({ group }) => group !== emptied);
    const needs = await Promise.all(others.map(({ group }) => this.ask(group, emptied)));
    return needs.find((need) => need !== "none") ?? "none";
  }

  private async isAwaited(emptied: number): Promise<boolean> {
    const { self, directory, isConnected } = this.options;
    // A removed node stays in the directory, but never connects again.
    const nodes = [...directory.nodes.values()]
      .filter(({ node, isRemoved }) => !isRemoved || isConnected(node))
      .map(({ node }) => node);
    if (!nodes.every((node) => node === self || isConnected(node))) return true;
    const needs = await Promise.all(nodes.map((node) => this.askNode(node, THE_NODE, emptied)));
    return needs.some((need) => need !== "none");
  }

  private ask(asked: number, emptied: number): Promise<Need> {
    return this.askNode(this.options.sites.find(({ group }) => group === asked)?.leader ?? 0, asked, emptied);
  }

  private async askNode(node: number, asked: number, emptied: number): Promise<Need> {
    const reached = await this.options.calls.ask(node, {
      service: REMOVAL_SERVICE,
      input: { asked, emptied },
      timeoutMs: ANSWER_TIMEOUT_MS,
      here: this.answer,
    });
    return typeof reached === "string" ? "noAnswer" : reached.output;
  }

  readonly serve: CallHandler<Question, Need> = (question, done) => void this.answer(question).then(done);

  private readonly answer = async ({ asked, emptied }: Question): Promise<Need | undefined> => {
    if (asked === THE_NODE && emptied !== 0) return this.awaits(emptied) ? "receipts" : "none";
    const replica = this.options.replicas.find(({ group }) => group === asked);
    const need = replica && (await this.needAt(replica, emptied));
    return need === "noAnswer" ? undefined : need;
  };

  /** Storage must show everything that was committed when the question arrived. */
  private async needAt({ group, raft, evaluator }: Replica, emptied: number): Promise<Need> {
    const { storage, scheduler } = this.options;
    if (!evaluator.available || !raft.hasLease) return "noAnswer";
    const { commitIndex } = raft.status;
    const isApplied = await eventually(
      scheduler,
      ANSWER_TIMEOUT_MS,
      () => raft.status.appliedIndex >= commitIndex,
    );
    if (!isApplied || !evaluator.available) return "noAnswer";
    const partners = readPendingPart(storage, group)?.partners ?? [];
    if (takesPart(storage, [group], emptied) || partners.some((partner) => partner.group === emptied))
      return "transaction";
    if (group !== emptied) return "none";
    // Barriers do not count. After a promotion the others may wait for one that this group lacks, until it is removed.
    for (const outbox of evaluator.feeds.outboxes)
      if (outbox.hasOwnRecord((key) => storage.get(group, key, "anywhere"))) return "feed";
    return hasReceipts(storage, group) ? "receipts" : "none";
  }
}
