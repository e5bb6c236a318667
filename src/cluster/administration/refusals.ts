// The answers of a node that cannot do what an administrator asks.
import type { Refusal } from "../../peers/index";
import type { GroupReport } from "../../raft/host/index";

export type Refused = { readonly refusal: Refusal };

export function refused(status: Refusal["status"], reason: string): Refused {
  return { refusal: { status, reason } };
}

/** This node cannot change the group, because it does not lead it. Names the node that does. */
export function notLeading({ leader, id }: GroupReport, addressOf: (node: number) => string): Refused {
  if (leader === 0 || leader === id) {
    return refused(
      "FAILED_PRECONDITION",
      "The group has no leader at the moment. Try again in a few seconds.",
    );
  }
  const address = addressOf(leader);
  const where = address === "" ? "" : ` at ${address}`;
  return refused("FAILED_PRECONDITION", `Node ${leader}${where} leads the group. Send the request to it.`);
}

export function noGroup(id: number): Refused {
  return refused("NOT_FOUND", `This node has no group ${id}.`);
}

/** Whether a request was refused only for want of a leader. It has not run, and may be sent again. */
export function lacksLeader({ reason }: Refusal): boolean {
  return /has no leader at the moment\.|Send the request to it\.$/.test(reason);
}
