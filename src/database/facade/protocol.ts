// The part of a protocol that lives on every node, as the database and the node see it. A protocol implements only the hooks that it needs.
import type { User, UsersListener } from "../access/index";
import type { ByteString } from "../../base/primitives/index";
import type { Receiver } from "../dispatch/index";
import type { Evaluator, NotReady, GroupSession } from "../kv/index";
import type { KeySet } from "../routing/index";
import type { BusMessage } from "./bus/bus-message";

export interface Protocol {
  // Its life, in this order.

  /** The node has its data, users and settings. */
  start(): void;
  /** Other nodes are about to connect. */
  offerServices?(receiver: Receiver): void;
  /** Called ten times a second. */
  tick?(): void;
  /** Ends background work. */
  stop?(): void;
  /** Stops accepting, and lets each client get all its replies before its connection ends. */
  drain?(): Promise<void>;
  /** Ends all connections. The storage may have failed. */
  close?(): Promise<void>;

  // Its rows.

  /** False, or a BasaltError, for a row of a backup that this protocol would fail to read. True for the rows of others. */
  isReadableRow(key: ByteString, value: ByteString): boolean;
  readonly groupState?: Partial<GroupState>;

  // Events.

  /** The node has opened a further group. */
  serve?(evaluator: Evaluator): void;
  /** The thread is about to wait for the disk. */
  flushSockets?(): void;
  /** Another node has sent a message that the database does not handle itself. */
  receive?(message: BusMessage): void;
  readonly userListener?: UsersListener;
  /** This user's clients have logged in before the node knew that their credentials were revoked. */
  requireLogins?(user: User, hadPassword: boolean): void;
  /** A node that has started now knows the current users. Requests that have waited for them are judged next. */
  usersFetched?(): void;
  /** A setting has changed of which the protocol may keep a copy. */
  limitsChanged?(): void;

  // Its load.

  /** Its clients are paused, so nothing may expire or be evicted. */
  readonly isHeld?: boolean;
  /** Without the requests that run as operations. */
  readonly requestsTotal?: number;
  /** Of these, the requests that would become slower if their keys lay in different shards. The balancer splits no shard for their sake. */
  calls?(): { readonly all: number; readonly multiKey: number };
}

/** The definitions of tables, as the rows that every group has a copy of. */
export interface TableCopies {
  /** Rises with every change. 0 without rows. */
  revisionOf(rows: ReadonlyMap<ByteString, ByteString>): number;
  /** May also throw. */
  areValid(rows: ReadonlyMap<ByteString, ByteString>): boolean;
  /** A later revision of these rows, which can replace every copy from `oldestRevision` on. */
  renewed(
    rows: ReadonlyMap<ByteString, ByteString>,
    oldestRevision: number,
  ): ReadonlyMap<ByteString, ByteString>;
}

/** The state of a protocol that belongs to a group and not to a key. */
export interface GroupState {
  /** false while the rows of the group are not ready to leave. */
  mayRelease(session: GroupSession): boolean | NotReady;
  /** What the new owner of these keys has to know. */
  factsOf(session: GroupSession, group: number, keys: KeySet): ByteString | NotReady;
  /** Takes such facts, in the evaluation with which the group begins to own the keys. */
  adopt(session: GroupSession, group: number, facts: ByteString): void | NotReady;
  readonly tableCopies?: TableCopies | undefined;
}
