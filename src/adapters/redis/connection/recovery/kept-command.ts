// A copy of a command that this node has evaluated as a leader, kept until its reply is sent. If its batch is lost with the leadership, the
// command runs again from this copy (recovery.ts).
import type { User } from "../../../../access/index";
import type { ByteString } from "../../../../base/index";
import type { Site } from "../../../../kv/index";
import type { Arguments } from "../../../../resp/index";
import { encodeArguments } from "../../forwarding/command-forwarder";
import type { KeptCommand } from "../replies/reply-gate";
import type { TransactionState } from "../transaction-state";

/** A longer command is not copied. If it is lost, its client gets TRYAGAIN. */
const MAX_BYTES = 16 * 1024 * 1024;

interface KeptClient {
  readonly args: Arguments;
  readonly site: Site;
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
  readonly author: ByteString | undefined;
}

/** The present command of a client. Undefined if it cannot run again. */
export function keptCommand(client: KeptClient, mayBlock: boolean): KeptCommand | undefined {
  const { args, author, database, protocol, site, user } = client;
  if (args.end(args.count - 1) - args.start(0) > MAX_BYTES) return undefined;
  const bytes = encodeArguments(args);
  return {
    bytes,
    queued: undefined,
    hasWatched: false,
    mayBlock,
    site,
    database,
    protocol,
    user,
    author,
    start: 0,
    end: 0,
  };
}

/** The same for an EXEC that is about to run. */
export function keptExec<Context>(
  client: KeptClient,
  transaction: TransactionState<Context>,
): KeptCommand | undefined {
  const { hasWatched, isAborted, isOpen, mustRunOnce, queued } = transaction;
  const kept = isOpen && !isAborted && !mustRunOnce ? keptCommand(client, false) : undefined;
  return kept && { ...kept, queued, hasWatched };
}
