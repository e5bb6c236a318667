// The messages of a recovery. Replica ids are doubles, because they can exceed the safe integers.
import { Message, field, repeated } from "../administration/message";
import type { ValueOf } from "../administration/message";

const DIRECTORY = { node: field(1, "uint64"), incarnation: field(2, "uint64") };
const BAN = new Message("Ban", DIRECTORY);

const MEMBER = new Message("KnownMember", {
  ...DIRECTORY,
  address: field(3, "string"),
  isRemoved: field(4, "bool"),
  isConnected: field(5, "bool"),
});

const TERM = new Message("LoggedTerm", { term: field(1, "uint64"), lastIndex: field(2, "uint64") });

const COPY = new Message("Copy", {
  shard: field(1, "uint32"),
  replica: field(2, "double"),
  term: field(3, "uint64", "The highest one that the node has heard of."),
  commitIndex: field(4, "uint64"),
  terms: repeated(5, TERM, "Of the entries from the commit index to the end of the log."),
  voters: repeated(6, "double"),
  outgoingVoters: repeated(7, "double"),
  isLeader: field(8, "bool"),
  isServing: field(9, "bool"),
  lastMs: field(10, "uint64", "The time of its last change; 0 if it has none."),
  epoch: field(11, "uint32", "The newest replica set on which it has acted."),
  highestPartner: field(12, "uint32", "Among the shards of its open transactions and rounds."),
  ownership: field(13, "string", "Its ownership row, if it serves and has one."),
  tablesRevision: field(14, "uint32"),
  tablesDigest: field(15, "string", "Empty unless the copy serves, and a recovery has begun."),
  sharedDigest: field(16, "string", "The same for its libraries, scripts, indexes and feeds."),
});

const PLACE = new Message("ShardPlace", {
  shard: field(1, "uint32"),
  epoch: field(2, "uint32", "0 if every node has the shard."),
  settledEpoch: field(3, "uint32"),
  voters: repeated(4, "double"),
  learners: repeated(5, "double"),
  leaving: repeated(6, "double"),
});

export const SURVEY = new Message("Survey", {
  ...DIRECTORY,
  cluster: field(3, "string"),
  members: repeated(4, MEMBER),
  bans: repeated(5, BAN),
  isUnfinished: field(6, "bool", "A recovery has begun on this node."),
  attempt: field(7, "string", "The only run whose changes the node accepts."),
  catalogVersion: field(8, "uint64"),
  nextShard: field(9, "uint32"),
  places: repeated(10, PLACE),
  copies: repeated(11, COPY),
  hasNewestCatalog: field(12, "bool", "The node leads shard 1, and has read all its changes."),
});

export const ARCHIVED = new Message("Archived", {
  target: field(1, "string", "Empty if the cluster has no archive."),
  newestMs: field(2, "uint64", "The newest moment that it can restore; 0 if there is none."),
  problem: field(3, "string", "Why the node cannot read it."),
  hasSuccessor: field(4, "bool", "A standby has taken this cluster's place."),
});

const ATTEMPT = { attempt: field(1, "string") };
export const BEGIN = {
  ...ATTEMPT,
  cluster: field(2, "string"),
  lost: repeated(3, BAN),
  emptyShards: repeated(4, "uint32"),
};

export const FORCE = {
  ...ATTEMPT,
  shard: field(2, "uint32"),
  lastIndex: field(3, "uint64"),
  lastTerm: field(4, "uint64"),
  term: field(5, "uint64"),
  surviving: repeated(6, "double"),
};

export const PLACES = {
  ...ATTEMPT,
  catalogVersion: field(2, "uint64"),
  places: repeated(3, PLACE),
  highestPartner: field(4, "uint32"),
};

const OWNERSHIP = new Message("ShardOwnership", { shard: field(1, "uint32"), ownership: field(2, "string") });
export const OWNERS = { ...ATTEMPT, shards: repeated(2, OWNERSHIP) };
export const NEW_OWNERS = new Message("NewOwners", {
  changes: repeated(1, OWNERSHIP),
  isSettled: field(2, "bool", "Each key has one owner, and the catalog names it."),
});

export const MEND = {
  ...ATTEMPT,
  shard: field(2, "uint32"),
  before: field(3, "string", "The ownership row that the shard must have."),
  after: field(4, "string"),
  copiesFirst: field(5, "bool", "The libraries, scripts, indexes and feeds of shard 1 replace its own."),
  tables: field(6, "bytes", "These replace the definitions of its tables, if they are newer."),
};

export const READ_TABLES = { ...ATTEMPT, shard: field(2, "uint32"), oldestRevision: field(3, "uint32") };
export const TABLES = new Message("TableDefinitions", { tables: field(1, "bytes") });

export const FINISH = { ...ATTEMPT, dismisses: field(2, "bool", "For the leader of shard 1.") };

export type Survey = ValueOf<typeof SURVEY.fields>;
export type Copy = ValueOf<typeof COPY.fields>;
export type ShardReplicas = ValueOf<typeof PLACE.fields>;
export type Archived = ValueOf<typeof ARCHIVED.fields>;
export type NewOwners = ValueOf<typeof NEW_OWNERS.fields>;
