// A member that starts may have missed changes of users and passwords, or have no data at all. It would judge its clients by revoked credentials,
// and then run their requests on current data. So it first asks the leader of group 1 for the users and settings:
//
//   no group has a leader     requests for this node alone are served, as on any node that is cut off. Requests for data wait
//   some group has one        all requests wait
//   the answer has come       outdated logins end (missed-changes.ts), and the requests are judged
//
// Its own copy of group 1 would tell the same, but a snapshot of that may take hours.
import type { ByteString, Clock } from "../../../base/primitives/index";
import { jsonCodec } from "../../dispatch/index";
import type { LeaderWaits, PeerCalls, PeerService, Wait } from "../../dispatch/index";
import type { Evaluator, Placement, Site } from "../../kv/index";
import type { StoredSetting } from "../settings/stored-settings";

/** The users and settings that the leader of group 1 has committed. */
export interface CommittedAccess {
  /** Empty if no user was ever stored. */
  readonly version: ByteString;
  readonly users: readonly (readonly [name: ByteString, row: ByteString | undefined])[];
  readonly settings: readonly StoredSetting[];
}

export const USERS_SERVICE: PeerService<null, CommittedAccess> = { name: "users", codec: jsonCodec() };

/** If other groups have had a leader for this long, and group 1 has none, the node serves them with the users that it knows. */
const WITHOUT_FIRST_GROUP_MS = 3000;
const ANSWER_MS = 1000;

export interface UserFetchScope {
  readonly clock: Clock;
  /** Of group 1. */
  readonly evaluator: Evaluator;
  readonly placement: Placement;
  readonly leaderWaits: LeaderWaits;
}

export class UserFetch {
  /** Since when only other groups than the first have had a leader. */
  private withoutFirstSinceMs: number | undefined;
  private cancelPause: (() => void) | undefined;
  private isStopped = false;

  /** `done` gets undefined if the node's own copy has to do. */
  constructor(
    private readonly scope: UserFetchScope,
    private readonly calls: PeerCalls,
    private readonly done: (fetched: CommittedAccess | undefined) => void,
  ) {}

  start(): void {
    const { calls, first, scope } = this;
    if (this.isStopped) return;
    if (scope.evaluator.available || this.hasWaitedForFirstGroup()) return this.done(undefined);
    const pause = (): void => {
      const hasLeader = this.knowsLeader;
      this.cancelPause = calls.changes.beforeRetry(hasLeader ? undefined : first, () => this.start());
    };
    if (first.leader === 0 || first.leader === calls.self.node) return pause();
    const call = { service: USERS_SERVICE, input: null, timeoutMs: ANSWER_MS };
    calls.send(first.leader, call, (reached) => {
      if (this.isStopped) return;
      if (typeof reached === "string") pause();
      else this.done(reached.output);
    });
  }

  stop(): void {
    this.isStopped = true;
    this.cancelPause?.();
  }

  /**
   * How a request waits before it is judged again. Undefined if it need not. Like any wait for a leader, this ends after ten seconds. Then a
   * request that `needsLeader` must be refused.
   */
  waitFor(needsLeader: boolean): Wait | undefined {
    if (this.isStopped || !(needsLeader || this.knowsLeader)) return undefined;
    return this.scope.leaderWaits.of(this.scope.placement.all.length > 1 ? undefined : this.first);
  }

  private get first(): Site {
    return this.scope.placement.all[0]!;
  }

  private get knowsLeader(): boolean {
    return this.scope.placement.all.some(({ leader }) => leader !== 0);
  }

  private hasWaitedForFirstGroup(): boolean {
    const nowMs = this.scope.clock.monotonicMs();
    const isOnlyFirst = this.first.leader === 0 && this.knowsLeader;
    this.withoutFirstSinceMs = isOnlyFirst ? (this.withoutFirstSinceMs ?? nowMs) : undefined;
    return nowMs - (this.withoutFirstSinceMs ?? nowMs) >= WITHOUT_FIRST_GROUP_MS;
  }
}
