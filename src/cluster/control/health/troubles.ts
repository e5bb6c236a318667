// The troubles that only a node itself can see. It names them in its report, and `problems.ts` turns them into advice.

/** The numbers are part of the report's format. A reader skips those that it does not know. */
export enum TroubleKind {
  /** `value`: by how many seconds, rounded up, the machine's clock differs from the node's time. */
  wrongClock = 1,
  /** No majority of clocks has agreed since the node started. */
  unconfirmedTime = 2,
  /** `value`: a group that the node leads, and whose time is far ahead. */
  timeAhead = 3,
  /** `value`: a node that this one reaches only through a third. */
  relayed = 4,
  /** `value`: a member to which this node has no connection. */
  unreachable = 5,
  /** `value`: how many processes in a row have ended without a clean stop, soon after their start. */
  crashes = 6,
  /** The node has found damaged data, and is fetching it again. */
  repairing = 7,
  /** The node has damaged data, and no other nodes can replace it now. */
  unrepairable = 8,
  /** `value`: by how many seconds the archive is behind. Only the leader of group 1 knows it. */
  archiveBehind = 9,
  /** `value`: why the archive fails, as a place in `ARCHIVE_CAUSES`. */
  archiveFails = 10,
  /** `value`: how many replicas of search indexes keep failing. */
  indexFails = 11,
  /** `value`: how many wait for disk space before their build goes on. */
  indexPaused = 12,
  /** `value`: by how many seconds a standby is behind, beyond its delay. */
  standbyBehind = 13,
  /** `value`: why a standby cannot follow, as a place in `STANDBY_CAUSES`. */
  standbyFails = 14,
  /** A planned switch has stopped all writes. */
  writesStopped = 15,
  /** `value`: how many feeds cannot deliver the changes of the node's shards. */
  feedBehind = 16,
  /** `value`: how many feeds, whose streams the node leads, have had a gap lately. */
  feedGap = 17,
  /** The node's disk is much slower than those of the others. */
  diskSlow = 18,
  /** `value`: for how many seconds an operation has waited for the node's disk. */
  diskStuck = 19,
  /** A recovery has begun on the node, and has not ended. */
  recovering = 24,
  /** A certificate of the node, or of an authority, expires within --certificate-warning. */
  certificateExpires = 25,
  /** New connections fail, because a certificate has expired. */
  certificateExpired = 26,
  /** `value`: a member whose committed entries contradict this node's. */
  twoHistories = 27,
  /** `value`: a node whose link to this one carries only small packets. */
  largePacketsLost = 30,
}

export interface Trouble {
  readonly kind: TroubleKind;
  /** 0 if the kind has none. */
  readonly value: number;
}
