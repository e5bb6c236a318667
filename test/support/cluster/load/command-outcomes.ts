// Sorts the replies of a cluster under faults: a command was answered, it certainly did not run, or nobody knows.
import { ReplyError } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import { ConnectionLost } from "../../processes/redis-client";
import { within } from "../deadlines";

/** A client that gets no answer for this long gives up its connection. The outcome is then unknown. */
export const ANSWER_MS = 3000;
/** Errors which say that the command was certainly not run. */
const NOT_RUN: ReadonlySet<string> = new Set(["TRYAGAIN", "MOVED", "CLUSTERDOWN", "EXECABORT", "OOM"]);
export const UNANSWERED = {
  lost: "the connection ended",
  late: `no answer within ${ANSWER_MS / 1000} s`,
} as const;

export type Outcome =
  | { readonly kind: "answered"; readonly reply: Reply }
  | { readonly kind: "notRun" }
  | { readonly kind: "unknown" };

/** Learns how each request has ended, and how long it took. `error` is what the client saw instead of an answer. */
export type Observer = (kind: Outcome["kind"], ms: number, error?: string) => void;

export class CommandOutcomes {
  readonly counts = { acknowledged: 0, notRun: 0, unknown: 0 };
  /** Commands without a reply: because the connection ended, or because it took too long. */
  readonly unanswered = { lost: 0, late: 0 };
  /** Every error that a client saw, with the number of times. A lost connection is not an error. */
  readonly errors = new Map<string, number>();
  /** Nodes only stop cleanly. So a command whose connection ends without a reply must not have run. */
  areStopsClean = false;
  observer: Observer | undefined;

  /** Waits for the answer. Rejects if no node may give it. */
  async of(answer: Promise<Reply>): Promise<Outcome> {
    const sentMs = performance.now();
    const [outcome, error] = await this.judge(answer);
    this.observer?.(outcome.kind, performance.now() - sentMs, error);
    this.counts[outcome.kind === "answered" ? "acknowledged" : outcome.kind]++;
    return outcome;
  }

  private async judge(answer: Promise<Reply>): Promise<[Outcome, error?: string]> {
    let reply: Reply;
    try {
      reply = await within(ANSWER_MS, "there is no answer", answer);
    } catch (error) {
      const reason = error instanceof ConnectionLost ? "lost" : "late";
      this.unanswered[reason]++;
      return [{ kind: reason === "lost" && this.areStopsClean ? "notRun" : "unknown" }, UNANSWERED[reason]];
    }
    if (!(reply instanceof ReplyError)) return [{ kind: "answered", reply }];
    this.errors.set(reply.message, (this.errors.get(reply.message) ?? 0) + 1);
    if (NOT_RUN.has(reply.code)) return [{ kind: "notRun" }, reply.message];
    if (reply.code === "UNKNOWN") return [{ kind: "unknown" }, reply.message];
    throw new Error(`no node may answer: ${reply.message}`);
  }
}
