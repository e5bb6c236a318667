// The messages of forwarding, and their transport. A node that does not lead a group sends the requests of its clients to the leader.
// A request has commands of a Redis client, or one operation of another protocol, or it is an inquiry (forwarder.ts).
//
// Only commands travel this way, never their effects. On the leader, a *stand-in* represents the client and runs its
// commands. Example: node 1 leads, and a client of node 2 uses a transaction.
//
//   client sends   node 2                                       node 1
//   WATCH k        forwards it                              →   creates a stand-in, which watches k
//   MULTI          answers OK
//   SET k 1        queues it, answers QUEUED
//   EXEC           forwards MULTI, SET k 1, EXEC together   →   the same stand-in runs the transaction
//                  passes the reply on to the client        ←   answers EXEC
//
// If the stand-in has disappeared before EXEC arrives, nobody knows whether k has changed. The transaction then does
// not run, and EXEC answers as if k had changed.
//
// Requests are *pipelined*: the next one leaves before the answer to the last one has come. If the leader refuses a
// command, it also refuses everything that the client sent after it, and the client's node sends all of it again in
// order. So `SET x 1, SET x 2` never ends with 1. A request says whether others are under way (`isFirst`):
//
//   1 (first)  2  3      the leader runs 1, then refuses 2. It also refuses 3, because 2 has not run
//   4 (first)  5         the same commands as 2 and 3, sent again
//
// Once the bytes of a command have left, it is sent again only if an answer says that it did not run.
import type { ByteString } from "../../base/primitives/index";

export interface ClientName {
  /** The client's node, and its process: a number that no other process of that node has. */
  readonly node: number;
  readonly process: number;
  /** The number of the connection on that node. */
  readonly connection: number;
}

/**
 * Whether the stand-in must still watch keys for the client:
 *
 * - `kept`: yes. If it does not, the command must not run.
 * - `dropped`: no. The stand-in forgets the keys that it watches.
 * - `any`: the command does not depend on watched keys.
 */
export type WatchedState = "kept" | "dropped" | "any";

/** Names a request for one group, so that it runs at most once and its outcome can be found out later. */
export interface Ticket {
  readonly group: number;
  /** The request runs only on the leader of this term. */
  readonly term: number;
  /** Rises with every request of the sending process. */
  readonly id: number;
  /** The id of the oldest unanswered request in the same pipeline. This request's own id if there is none. */
  readonly since: number;
  /** The sender knows the outcomes of all its requests for this group up to this id. */
  readonly resolved: number;
}

export interface ForwardedRequest {
  /** Set by the forwarder. Absent in questions that change nothing. */
  ticket?: Ticket | undefined;
  /** Set by the forwarder, if the request writes further groups. Each ticket has an inquiry of its own. */
  furtherTickets?: Ticket[] | undefined;
  /** Set by the forwarder, if the request is traced. */
  traceparent?: string | undefined;
  /** The request asks what became of the one with this ticket. */
  readonly isInquiry?: boolean | undefined;
  /** The name of an operation, whose input is in `command`. Absent for the commands of a Redis client. */
  readonly operation?: string | undefined;
  readonly client: ClientName;
  /** The requests of a client are numbered without gaps. Commands that are sent again get a new number. */
  readonly number: number;
  /** No earlier request is under way. Any other request runs only if the one before it has run completely. */
  readonly isFirst: boolean;
  readonly database: number;
  readonly protocol: 2 | 3;
  /** The client's user, whose rights also limit scripts. Absent if it may do everything. */
  readonly user?: ByteString | undefined;
  /** Marks the client's writes in the log (`Session.sign`). Absent if it needs no mark. */
  readonly author?: ByteString | undefined;
  /** The command has waited for data, and runs again. */
  readonly hasWaited: boolean;
  /** The key that has ended the wait. Absent if the command must look at all of its keys. */
  readonly readyKey?: ByteString | undefined;
  readonly watched: WatchedState;
  /** MULTI and the queued commands, encoded as clients send them. Their replies are dropped. */
  readonly prelude: Buffer;
  readonly preludeCommands: number;
  /** One or more commands, encoded as clients send them. */
  readonly command: Buffer;
  /** The number of commands in `command`. */
  readonly count: number;
}

export type ForwardAnswer =
  /**
   * The complete replies to the first `replies` commands. The others certainly did not run. `database` is the client's
   * selected database from now on.
   */
  | {
      readonly kind: "answered";
      readonly reply: Buffer;
      readonly replies: number;
      readonly database: number;
      /** A committed entry that includes the effects. Redis does not need it. */
      readonly index?: number | undefined;
      /** These replies wait for no commit. The request's last answer follows. */
      readonly isEarly?: boolean | undefined;
    }
  /** The bytes have not left, so the command certainly did not run. */
  | { readonly kind: "notSent" }
  /** The stand-in that watched the client's keys is gone, so the command did not run. To an inquiry: the receipts are gone. */
  | { readonly kind: "stateLost" }
  /** The first command needs keys of other groups, and did not run. The client's node has to coordinate it. */
  | { readonly kind: "severalGroups" }
  /** The bytes have left but no answer will come. Each command may have run. */
  | { readonly kind: "unknown" };

export interface ForwardingTransport {
  /**
   * Sends a request. `done` gets exactly one answer, on a later turn, and maybe an early one before it. Requests to a node arrive in order, but some may be
   * missing.
   */
  request(node: number, request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void;
  /** The stand-in is no longer needed. This message may get lost. */
  release(node: number, client: ClientName): void;
}

export function isEarly(answer: ForwardAnswer): boolean {
  return answer.kind === "answered" && answer.isEarly === true;
}

const NOTHING = Buffer.alloc(0);

/** A request without the state of a Redis client. */
export function plainRequest(
  client: ClientName,
  command: Buffer = NOTHING,
  operation?: string,
): ForwardedRequest {
  return {
    ticket: undefined,
    operation,
    client,
    number: 0,
    isFirst: true,
    database: 0,
    protocol: 2,
    hasWaited: false,
    watched: "any",
    prelude: NOTHING,
    preludeCommands: 0,
    command,
    count: 1,
  };
}
