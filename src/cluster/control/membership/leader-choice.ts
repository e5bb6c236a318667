// Chooses the next leader of a group for an administrator. Pure functions.
import type { Answer } from "../../peers/index";
import type { GroupReport } from "../../../raft/host/index";
import { refused } from "../administration/refusals";

/** A voter, by id, address or both. A missing part is 0 or empty. */
export interface TransferTarget {
  readonly id: number;
  readonly address: string;
}

export interface Transfer {
  /** undefined lets the leader choose. */
  readonly target: TransferTarget | undefined;
  /** If not empty, the leader chooses only among these. */
  readonly candidates: readonly TransferTarget[];
  /** Refuse a new leader that is not connected or lacks more entries than this. undefined accepts any. */
  readonly maxLag: number | undefined;
}

/** If there is a choice, the next leader must not lack more entries. Clients would have to wait for them. */
export const MAX_LAG = 100;

type AddressOf = (node: number) => string;

/** Returns a voter that may lead next, or the reason why there is none. Only the leader has a full report. */
export function nextLeader(report: GroupReport, transfer: Transfer, addressOf: AddressOf): Answer<number> {
  const { target, candidates, maxLag } = transfer;
  if (target !== undefined) {
    const id = voterNamed(target, report, addressOf);
    if (typeof id === "string") return refused("FAILED_PRECONDITION", id);
    const obstacle = obstacleTo(id, report, maxLag);
    return obstacle === undefined ? { value: id } : refused("FAILED_PRECONDITION", obstacle);
  }
  const ids = candidates.map((each) => voterNamed(each, report, addressOf));
  const wrong = ids.find((id) => typeof id === "string");
  if (wrong !== undefined) return refused("FAILED_PRECONDITION", wrong);
  const allowed = report.configuration.voters.filter(
    (id) => id !== report.id && (ids.length === 0 || ids.includes(id)),
  );
  // An unreachable node would only cost time, so it is never chosen unless it is named.
  const ready = allowed.filter((id) => obstacleTo(id, report, maxLag ?? Infinity) === undefined);
  const freshnessOf = (id: number): number => Number(report.progress.get(id)?.recentActive === true);
  const [best] = ready.sort(
    (one, other) => matchOf(other, report) - matchOf(one, report) || freshnessOf(other) - freshnessOf(one),
  );
  if (best !== undefined) return { value: best };
  const obstacles = allowed.map((id) => obstacleTo(id, report, maxLag ?? Infinity));
  const reason = obstacles.length === 0 ? "The shard has no other voter." : obstacles.join(" ");
  return refused("FAILED_PRECONDITION", `No other node can lead now. ${reason}`);
}

export function bestAmong(voters: readonly number[], report: GroupReport, maxLag?: number): Answer<number> {
  const candidates = voters.map((id) => ({ id, address: "" }));
  return nextLeader(report, { target: undefined, candidates, maxLag }, String);
}

/** Returns the id of the voter, or a sentence if there is no such voter. */
function voterNamed(target: TransferTarget, report: GroupReport, addressOf: AddressOf): number | string {
  const { voters } = report.configuration;
  const id = target.id !== 0 ? target.id : voters.find((voter) => addressOf(voter) === target.address);
  if (id === undefined) return `No voter has the address ${target.address}.`;
  if (!voters.includes(id)) return `Node ${id} is not a voter of the shard, so it cannot lead.`;
  const address = addressOf(id);
  if (target.address !== "" && target.address !== address) {
    return `Node ${id} has the address ${address}, not ${target.address}.`;
  }
  return id;
}

/** Why a voter should not lead now. Without `maxLag`, its lag is not checked. */
function obstacleTo(id: number, report: GroupReport, maxLag: number | undefined): string | undefined {
  if (id === report.id) return undefined;
  if (report.slowVoters.includes(id)) return `The disk of node ${id} is much slower than the others.`;
  if (report.wrongClockVoters.includes(id)) return `The clock of node ${id} is wrong.`;
  if (maxLag === undefined) return undefined;
  if (report.progress.get(id)?.isAnswering !== true) return `Node ${id} does not answer.`;
  const lag = report.lastIndex - matchOf(id, report);
  return lag > maxLag ? `Node ${id} lacks ${lag} entries of the log.` : undefined;
}

function matchOf(id: number, report: GroupReport): number {
  return report.progress.get(id)?.match ?? 0;
}
