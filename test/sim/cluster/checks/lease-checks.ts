// Checks the leases of a group. A wrong lease seldom meets a new leader, so the first three rules need no election.
//
// - A node confirms only the pulses of its own term.
// - A lease counts from a heartbeat or pulse that the member has confirmed.
// - While a lease is valid, a quorum neither votes nor campaigns.
// - A lease has ended before another node leads.
import { assert, nodeOfReplica } from "../../../../src/base/primitives/index";
import { Message, MessageType, StateType, VoteResult, jointVote } from "../../../../src/raft/core/index";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { before } from "../../hooks";
import type { Replica } from "../nodes/replica";

const VOTE = new Message(MessageType.vote, 0);
/** Names a heartbeat or pulse. */
const keyOf = (sentMs: number, receiver: number): number => sentMs + receiver * 1e7;

export class LeaseChecks {
  /** The group's term on each list of pulses, and in each pulse. */
  private readonly listed = new Map<number, number | undefined>();
  private readonly pulsed = new Map<number, number | undefined>();
  private readonly confirmed = new Set<number>();

  watch({ group, node }: Replica): void {
    before(group["lease"], "renew", () => {
      for (const [member, sentMs] of group["lease"]["answered"])
        assert(
          this.confirmed.has(keyOf(sentMs, nodeOfReplica(member))),
          `lease: node ${node.nodeId} counts from a time that member ${member} has not confirmed`,
        );
    });
  }

  sending({ core, group: { id } }: Replica, batch: PeerBatch): void {
    const { from, to, sentMs, pulse, pulseAnswer } = batch;
    for (const { group, message } of batch.messages)
      if (group === id && message.type === MessageType.heartbeatResp)
        this.confirmed.add(keyOf(message.stamp, from));
    if (pulse?.groups) this.listed.set(pulse.list, pulse.groups.find(({ group }) => group === id)?.term);
    if (pulse) this.pulsed.set(keyOf(sentMs, to), this.listed.get(pulse.list));
    if (pulseAnswer?.hasList !== true || pulseAnswer.exceptions.includes(id)) return;
    const key = keyOf(pulseAnswer.pulseMs, from);
    assert(
      (this.pulsed.get(key) ?? core.term) === core.term,
      "a node confirms only the pulses of its own term",
    );
    this.confirmed.add(key);
  }
}

export function mayElect({ core, group }: Replica): boolean {
  return core.state !== StateType.follower || !group["work"].candidacy.promise.forbids(VOTE);
}

/** A member that is down counts as bound, because it waits after its start. */
export function checkLeases(replicas: readonly Replica[]): void {
  for (const { core, group, node } of replicas) {
    if (!core.isLeader || !group.hasLease) continue;
    const free = replicas.filter((each) => each.core !== core && mayElect(each)).map((each) => each.core);
    const { voters, votersOutgoing } = group.replicaConfiguration;
    const bound = [...voters, ...votersOutgoing].map(
      (id) => [id, !free.some((each) => each.id === id)] as const,
    );
    const held = `lease: node ${node.nodeId} may read by its lease of term ${core.term}`;
    assert(
      !free.some((each) => each.isLeader && each.term > core.term),
      `${held}, but a later term has a leader`,
    );
    assert(
      jointVote(voters, votersOutgoing, new Map(bound)) === VoteResult.won,
      `${held}, but no quorum is bound`,
    );
  }
}
