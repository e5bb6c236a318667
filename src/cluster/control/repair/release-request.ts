// A node whose files are damaged asks the others to release it. `release.ts` answers.
import { BasaltError, HIGHEST_LEVEL } from "../../../base/primitives/index";
import type { Introduction, IntroductionPurpose } from "../../peers/index";
import type { MemberRecord } from "./member-record";

/** Rejects with a BasaltError. */
export type Introduce = (
  address: string,
  purpose: IntroductionPurpose,
  introduction: Introduction,
) => Promise<Introduction>;

export type ReleaseAnswer =
  /** No group counts on the node's files any more. */
  | { readonly kind: "released" }
  /** The groups are removing the node. */
  | { readonly kind: "leaving" }
  | { readonly kind: "refused"; readonly reason: string };

export interface ReleaseRequest {
  readonly record: MemberRecord;
  /** The number by which the others know this process, if it is connected. */
  readonly processNumber: number;
  readonly introduce: Introduce;
  /** Syncs the stage `asked`. */
  readonly willAsk?: () => void;
}

/** Asks one node after the other, once. Throws BasaltError NODE_REMOVED if an administrator has removed this node. */
export async function askForRelease(request: ReleaseRequest): Promise<ReleaseAnswer> {
  const { record, processNumber, introduce, willAsk } = request;
  const { node, incarnation, clusterId, addresses, damage } = record;
  const own = { node, incarnation, clusterId, isFounded: true, shards: 1, members: [], nodes: [] };
  const introduction = { ...own, highestLevel: HIGHEST_LEVEL, clusterLevel: 0 };
  const start = { number: processNumber, count: 0, marks: [] };
  let hasAsked = damage?.stage !== "found";
  let reason = "No other node answers.";
  for (const address of addresses) {
    try {
      if (!hasAsked) {
        // Later, a removal could be the answer to this node's own request.
        await introduce(address, "meet", introduction);
        willAsk?.();
        hasAsked = true;
      }
      const answer = await introduce(address, "join", { ...introduction, start, repair: "release" });
      if (answer.repair === "release") return { kind: "released" };
    } catch (error) {
      if (!(error instanceof BasaltError) || error.code === "NODE_REMOVED") throw error;
      if (error.code === "STILL_LEAVING") return { kind: "leaving" };
      if (error.code !== "NODE_UNREACHABLE") reason = error.message;
    }
  }
  return { kind: "refused", reason };
}
