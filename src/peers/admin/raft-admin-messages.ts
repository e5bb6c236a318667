// The messages of raft-admin.proto as types. The schema explains the fields.

export const RAFT_ADMIN = "RaftAdmin";
export const RAFT_ADMIN_SCHEMA = "raft-admin.proto";

/** RaftState in the schema. */
export const RaftState = { unknown: 0, follower: 1, candidate: 2, leader: 3, shutdown: 4 } as const;

/** The requests and responses of a service, by the names of its methods. */
export type Methods = Readonly<Record<string, { readonly request: object; readonly response: object }>>;

interface InGroup {
  readonly groupId: number;
}

interface InConfiguration extends InGroup {
  readonly previousIndex: number;
}

export interface StatusResponse {
  readonly state: number;
  readonly leaderId: string;
  readonly leaderAddress: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastLogIndex: number;
  readonly lastSnapshotIndex: number;
  readonly fsmPending: number;
  readonly numPeers: number;
  readonly lastContactNanos: number;
  readonly configurationIndex: number;
  readonly pendingConfChange: boolean;
}

export interface MemberMessage {
  readonly id: string;
  readonly address: string;
  readonly suffrage: string;
}

export interface AddRequest extends InConfiguration {
  readonly id: string;
  readonly address: string;
}

export interface TransferTargetMessage {
  readonly targetId: string;
  readonly targetAddress: string;
}

export interface TransferRequest extends InGroup, TransferTargetMessage {
  readonly gated: boolean;
  readonly maxLag: number;
  readonly targetCandidates: readonly TransferTargetMessage[];
}

interface ChangeResponse {
  readonly index: number;
}

export type RaftAdminMethods = {
  readonly status: { request: InGroup; response: StatusResponse };
  readonly configuration: { request: InGroup; response: { readonly servers: readonly MemberMessage[] } };
  readonly addVoter: { request: AddRequest; response: ChangeResponse };
  readonly addLearner: { request: AddRequest; response: ChangeResponse };
  readonly promoteLearner: {
    request: InConfiguration & {
      readonly id: string;
      readonly minAppliedIndex: number;
      readonly skipMinAppliedCheck: boolean;
    };
    response: ChangeResponse;
  };
  readonly removeServer: { request: InConfiguration & { readonly id: string }; response: ChangeResponse };
  readonly transferLeadership: { request: TransferRequest; response: object };
};
