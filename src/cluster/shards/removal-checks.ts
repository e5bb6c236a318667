// Asks the leaders of all groups whether an emptied group is still needed. It is needed while
//
//   - a transaction in which it takes part is remembered anywhere (transactions/README.md, "Removing a group"), or
//   - it has receipts. A node whose connection broke may still ask what became of a forwarded write.
//
// A group without keys refuses to prepare any, and gets no new receipts. So an answer stays true, if the group itself is asked first.
import { ByteReader, putU32 } from "../../base/index";
import type { Scheduler } from "../../base/index";
import { hasReceipts, plainRequest } from "../../dispatch/index";
import type { ForwardAnswer, ForwardedRequest, Forwarder, RequestServer } from "../../dispatch/index";
import type { Site } from "../../kv/index";
import type { Storage } from "../../storage/index";
import { takesPart } from "../../transactions/index";
import { eventually } from "../membership/membership-change";
import type { Replica } from "./shard-groups";

/** The name under which the questions are forwarded. */
export const REMOVAL_SERVICE = "removal";

export interface RemovalChecksOptions {
  readonly sites: readonly Site[];
  readonly replicas: readonly Replica[];
  readonly forwarder: () => Pick<Forwarder, "ask" | "clientOf">;
  readonly storage: Pick<Storage, "scan">;
  readonly scheduler: Scheduler;
}

/** In the order of their numbers in an answer. */
const NEEDS = ["none", "transaction", "receipts"] as const;
export type Need = (typeof NEEDS)[number] | "noAnswer";

const FORMAT = 1;
const QUESTION_BYTES = 9;
const ANSWER_TIMEOUT_MS = 2000;

export class RemovalChecks implements RequestServer {
  constructor(private readonly options: RemovalChecksOptions) {}

  async needOf(emptied: number): Promise<Need> {
    const own = await this.ask(emptied, emptied);
    if (own !== "none") return own;
    const others = this.options.sites.filter(({ group }) => group !== emptied);
    const needs = await Promise.all(others.map(({ group }) => this.ask(group, emptied)));
    return needs.find((need) => need !== "none") ?? "none";
  }

  private ask(asked: number, emptied: number): Promise<Need> {
    const { sites, scheduler } = this.options;
    const forwarder = this.options.forwarder();
    const leader = sites.find(({ group }) => group === asked)?.leader ?? 0;
    if (leader === 0) return Promise.resolve("noAnswer");
    const request = plainRequest(forwarder.clientOf(0), encodeQuestion(asked, emptied), REMOVAL_SERVICE);
    return new Promise((resolve) => {
      const cancel = scheduler.after(ANSWER_TIMEOUT_MS, () => resolve("noAnswer"));
      forwarder.ask(leader, request, (outcome) => {
        cancel();
        resolve((outcome.kind === "done" ? NEEDS[outcome.value.reply[0] ?? -1] : undefined) ?? "noAnswer");
      });
    });
  }

  serve({ command }: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const reader = new ByteReader(command);
    const [format, asked, emptied] = [reader.u8(), reader.u32(), reader.u32()];
    const replica = this.options.replicas.find(({ group }) => group === asked);
    if (format !== FORMAT || reader.failed || replica === undefined) return done({ kind: "notSent" });
    void this.needAt(replica, emptied).then((need) => {
      if (need === "noAnswer") done({ kind: "notSent" });
      else done({ kind: "answered", reply: Buffer.of(NEEDS.indexOf(need)), replies: 1, database: 0 });
    });
  }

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
    if (takesPart(storage, [group], emptied)) return "transaction";
    return group === emptied && hasReceipts(storage, group) ? "receipts" : "none";
  }
}

export function encodeQuestion(asked: number, emptied: number): Buffer {
  const question = Buffer.alloc(QUESTION_BYTES);
  question[0] = FORMAT;
  putU32(question, 1, asked);
  putU32(question, 5, emptied);
  return question;
}
