// The answers of a node that cannot do what an administrator asks.
import type { Answer, Refusal } from "../../peers/index";
import type { GroupReport } from "../../../raft/host/index";

export type Refused = { readonly refusal: Refusal };

/** The value with which a function answers unless it refuses. */
export type Answered<F extends (...given: never) => unknown> = Extract<
  Awaited<ReturnType<F>>,
  { value: unknown }
>["value"];

export function refused(status: Refusal["status"], reason: string, code?: Refusal["code"]): Refused {
  return { refusal: { status, reason, ...(code && { code }) } };
}

export function mapped<From, To>(answer: Answer<From>, map: (value: From) => To): Answer<To> {
  return "refusal" in answer ? answer : { value: map(answer.value) };
}

export const STALE_CATALOG = refused("ABORTED", "The catalog was changed at the same moment. Try again.");

/** gRPC carries no code of a refusal, so the command line knows this one by its text. */
export const NO_LEADER_NOW = "The shard has no leader at the moment. Try again in a few seconds.";

/** This node cannot change the group, because it does not lead it. Names the node that does. */
export function notLeading({ leader, id }: GroupReport, addressOf: (node: number) => string): Refused {
  if (leader === 0 || leader === id) return refused("FAILED_PRECONDITION", NO_LEADER_NOW, "NO_LEADER");
  const address = addressOf(leader);
  const where = address === "" ? "" : ` at ${address}`;
  return refused(
    "FAILED_PRECONDITION",
    `Node ${leader}${where} leads the shard. Send the request to it.`,
    "NOT_LEADER",
  );
}

export function noGroup(id: number): Refused {
  return refused("NOT_FOUND", `This node has no shard ${id}.`);
}

export const NOT_FOUNDED = refused("ABORTED", "The first members of the cluster have not met yet.");
