// RaftState in raft-admin.proto. It is here so that the command line need not load the control plane, nor a lone node gRPC.
export const RaftState = { unknown: 0, follower: 1, candidate: 2, leader: 3, shutdown: 4 } as const;
