// A Raft group of a running cluster, as its nodes describe it. Any node is enough to find the others.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, RaftState } from "../../base/primitives/index";
import { NO_LEADER_NOW } from "../../cluster/control/index";
import type { MemberMessage, StatusResponse } from "../../cluster/control/index";
import type { AdminClient, RequestOf, ResponseOf } from "./admin-client";

/** For quick calls that a command cannot do without. A busy node may take a few seconds to answer them. */
export const ANSWER_TIMEOUT_MS = 10_000;
/** For asking all members, where the command goes on without a silent one. */
const SURVEY_TIMEOUT_MS = 2000;
/** Adding a voter takes up to two commits in each group, and some seconds for catching up. */
const CHANGE_TIMEOUT_MS = 60_000;
/** A node reads all its rows. */
const DIGEST_TIMEOUT_MS = 3_600_000;
/** An election takes about a second. */
const LEADER_ATTEMPTS = 10;
const ATTEMPT_EVERY_MS = 500;
/** For a request that meets a handover. */
const MAX_RETRIES = 20;
const RETRY_MS = 100;

type Change = "addVoter" | "addLearner" | "promoteLearner" | "removeServer" | "transferLeadership";

export interface MemberStatus {
  readonly member: MemberMessage;
  /** The node's answer, or the reason why there is none. */
  readonly status: StatusResponse | BasaltError;
}

/** For `catch`: a node's failure becomes a value. */
export function reasonOf(error: unknown): BasaltError {
  if (error instanceof BasaltError) return error;
  throw error;
}

export class RaftGroupClient {
  constructor(
    private readonly client: AdminClient,
    /** Any node of the cluster. */
    private readonly address: string,
    readonly id: number,
  ) {}

  statusAt(address: string, timeoutMs = ANSWER_TIMEOUT_MS): Promise<StatusResponse> {
    return this.client.call(address, "status", { groupId: this.id }, timeoutMs);
  }

  async configuration(address = this.address): Promise<readonly MemberMessage[]> {
    const { client, id: groupId } = this;
    return (await client.call(address, "configuration", { groupId }, ANSWER_TIMEOUT_MS)).servers;
  }

  /** Asks every member. */
  async members(): Promise<readonly MemberStatus[]> {
    const answers = await this.askAll((address) => this.statusAt(address, SURVEY_TIMEOUT_MS));
    return answers.map(([member, status]) => ({ member, status }));
  }

  /** Each member with its answer, or with the reason why there is none. */
  async askAll<T>(
    ask: (address: string) => Promise<T>,
  ): Promise<(readonly [MemberMessage, T | BasaltError])[]> {
    const answerOf = ({ id, address }: MemberMessage): Promise<T | BasaltError> | BasaltError =>
      address === ""
        ? new BasaltError("NO_ADDRESS", `The address of node ${id} is not known.`)
        : ask(address).catch(reasonOf);
    return Promise.all(
      (await this.configuration()).map(async (member) => [member, await answerOf(member)] as const),
    );
  }

  /** The address of the leader. Waits for an election if there is none. */
  async leader(): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const leader = await this.findLeader();
      if (leader !== undefined) return leader;
      if (attempt === LEADER_ATTEMPTS) {
        const sentence = `Shard ${this.id} has no leader. Are most of its voters running? See: raft status.`;
        throw new BasaltError("NO_LEADER", sentence);
      }
      await sleep(ATTEMPT_EVERY_MS);
    }
  }

  private async findLeader(): Promise<string | undefined> {
    const own = await this.statusAt(this.address);
    if (own.state === RaftState.leader) return this.address;
    if (own.leaderAddress !== "") return own.leaderAddress;
    // This node may be cut off from the others, or may be the first one to miss a leader.
    const members = await this.members();
    return members.find(({ status }) => !(status instanceof BasaltError) && status.state === RaftState.leader)
      ?.member.address;
  }

  /** Asks a node to remember its rows at an index. Returns false if its log is already beyond it. */
  async mark(address: string, index: number): Promise<boolean> {
    try {
      await this.client.call(address, "markReplica", { groupId: this.id, index }, ANSWER_TIMEOUT_MS);
      return true;
    } catch (error) {
      if (error instanceof BasaltError && error.code === "OUT_OF_RANGE") return false;
      throw error;
    }
  }

  /** The digest of a node's rows at an index that was marked there. */
  digest(address: string, index: number): ResponseOf<"digestReplica"> {
    return this.client.call(address, "digestReplica", { groupId: this.id, index }, DIGEST_TIMEOUT_MS);
  }

  /** Sends a change to the leader. */
  change<Name extends Change>(name: Name, request: RequestOf<Name>): ResponseOf<Name> {
    return this.atLeader((leader) =>
      this.client.call(leader, name, { ...request, groupId: this.id }, CHANGE_TIMEOUT_MS),
    );
  }

  /** Repeats a request that was refused during a handover. The balancer moves leaders at any time. */
  async atLeader<T>(ask: (address: string) => Promise<T>): Promise<T> {
    let leader = await this.leader();
    for (let retries = 0; ; retries++) {
      try {
        return await ask(leader);
      } catch (error) {
        const isRefusal = error instanceof BasaltError && error.code === "FAILED_PRECONDITION";
        if (!isRefusal || retries === MAX_RETRIES) throw error;
        // A node is the leader a moment before it can act, and a moment after.
        const isPassing = error.message === NO_LEADER_NOW;
        if (isPassing) await sleep(RETRY_MS);
        const asked = leader;
        // If no leader is found, the refusal says more than that error.
        leader = await this.leader().catch(() => Promise.reject(error));
        if (leader === asked && !isPassing) throw error;
      }
    }
  }
}
