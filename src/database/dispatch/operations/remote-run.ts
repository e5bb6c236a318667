// Runs an operation on the leader of its group, if that is another node: the sending and the receiving side.
//
// The reply is one byte for the outcome, and then the operation's encoded output.
import { assert, textOf } from "../../../base/primitives/index";
import type { Site } from "../../kv/index";
import type { ForwardOutcome, Forwarder } from "../forwarder";
import { plainRequest } from "../forwarding";
import type { ForwardAnswer, ForwardedRequest } from "../forwarding";
import type { NodeReceipts } from "../receipts/node-receipts";
import { MAX_RECEIPT_BYTES } from "../receipts/receipts";
import { LocalRun } from "./local-run";
import type { LocalOutcome, LocalPlace, OperationRequest, Run, RunHooks } from "./local-run";
import type { Operation } from "./operation";

/** In the order of their numbers. */
const ENDINGS = ["done", "unknown", "noSpace", "tooLarge", "readOnly"] as const;
const NOTHING = Buffer.alloc(0);

export function runRemotely<In, Out>(
  forwarder: Forwarder,
  site: Site,
  { operation, input, span }: OperationRequest<In, Out>,
  done: (outcome: LocalOutcome<Out>) => void,
): Run {
  const request = plainRequest(forwarder.clientOf(0), operation.codec.encodeInput(input), operation.name);
  const isRead = operation.kind === "read";
  let isWanted = true;
  const answered = (outcome: ForwardOutcome): void => {
    if (isWanted) done(outcomeOf(outcome, operation));
  };
  // A read logs no receipt. Its ticket only keeps it from waiting for a leader that has fallen silent.
  forwarder.send(site.leader, site, request, answered, undefined, span);
  return {
    cancel: () => {
      isWanted = false;
      return !isRead;
    },
  };
}

function outcomeOf<In, Out>(outcome: ForwardOutcome, { codec, kind }: Operation<In, Out>): LocalOutcome<Out> {
  if (outcome.kind === "unknown" && kind !== "read") return outcome;
  if (outcome.kind === "notRun" && outcome.reason === "severalGroups") return { kind: "spansGroups" };
  if (outcome.kind !== "done") return { kind: "notRun", reason: "noLeader" };
  const { reply } = outcome.value;
  const ending = ENDINGS[reply[0]!];
  assert(ending !== undefined, "the reply to an operation begins with its outcome");
  if (ending === "done")
    return { kind: "done", value: codec.decodeOutput(reply.subarray(1)), index: outcome.index };
  return ending === "unknown" ? { kind: "unknown" } : { kind: "notRun", reason: ending };
}

/** Runs the operation of another node's client. `place` is that of its targets. */
export function serveOperation<In, Out>(
  place: LocalPlace,
  operationRequest: OperationRequest<In, Out>,
  { client, ticket }: ForwardedRequest,
  nodeReceipts: NodeReceipts,
  done: (answer: ForwardAnswer) => void,
): void {
  const { codec, isIdempotent } = operationRequest.operation;
  if (ticket === undefined) return done({ kind: "notSent" });
  const receipts = nodeReceipts.of(ticket.group);
  if (receipts?.evaluator !== place.evaluator) return done({ kind: "notSent" });
  const sender = receipts.heard(client, ticket, place.evaluator.clock.monotonicMs());
  let reply: Buffer | undefined;
  const hooks: RunHooks<Out> = {
    mayRun: () => receipts.mayRun(sender, ticket),
    wrote: (output) => {
      if (isIdempotent === true) return;
      reply = replyOf("done", codec.encodeOutput(output));
      const kept = reply.length <= MAX_RECEIPT_BYTES ? reply : replyOf("unknown");
      receipts.add(sender, {
        id: ticket.id,
        position: 0,
        database: 0,
        reply: textOf(kept, 0, kept.length),
      });
    },
  };
  const answered = (bytes: Buffer, index?: number): void =>
    done({ kind: "answered", reply: bytes, replies: 1, database: 0, index });
  const ended = (outcome: LocalOutcome<Out>): void => {
    if (outcome.kind === "done")
      answered(reply ?? replyOf("done", codec.encodeOutput(outcome.value)), outcome.index);
    else if (outcome.kind !== "notRun")
      done({ kind: outcome.kind === "unknown" ? "unknown" : "severalGroups" });
    else if (outcome.reason === "noSpace" || outcome.reason === "tooLarge" || outcome.reason === "readOnly")
      answered(replyOf(outcome.reason));
    else done({ kind: "notSent" });
  };
  new LocalRun(place, operationRequest, ended, hooks).start();
}

function replyOf(ending: (typeof ENDINGS)[number], output: Buffer = NOTHING): Buffer {
  const reply = Buffer.allocUnsafe(1 + output.length);
  reply[0] = ENDINGS.indexOf(ending);
  reply.set(output, 1);
  return reply;
}
