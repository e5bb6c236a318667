// Commits an entry without a majority, for the recovery of a group that has lost it (cluster/control/recovery/README.md).
//
// The core gets an append that a leader of a later term could have sent. So the entry is synced and applied like any other, and the
// other members get it from the log, too. This breaks Raft's guarantees unless the missing voters never return.
import { EntryType, Message, MessageType, encodeConfChange } from "../core/index";
import type { ConfChange, LogIndex, Term } from "../core/index";
import type { GroupWork } from "./group-work";

export interface ForcedEntry {
  /** The end of the log, as the caller knows it. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly term: Term;
  /** Without it, the entry is empty. In both cases it commits all entries before it. */
  readonly change: ConfChange | undefined;
}

/** Returns false, and does nothing, if the log has another end or the term is not new. */
export function forceEntry(work: GroupWork, { lastIndex, lastTerm, term, change }: ForcedEntry): boolean {
  const { node, log, replicaId } = work;
  if (work.isClosed || node.isLeader || node.awaitsSnapshot || term <= node.term) return false;
  if (node.lastIndex !== lastIndex || log.term(lastIndex) !== lastTerm) return false;
  const content = change === undefined ? { type: EntryType.normal, data: null } : encodeConfChange(change);
  const append = new Message(MessageType.app, replicaId);
  append.from = replicaId;
  append.term = term;
  append.index = lastIndex;
  append.logTerm = lastTerm;
  append.entries = [{ ...content, term, index: lastIndex + 1 }];
  append.commit = lastIndex + 1;
  node.step(append);
  node.forgetLeader();
  work.candidacy.admit();
  work.wake();
  return true;
}
