// Finds the commands that share a transaction: those of a pipeline, and those of other clients.
import type { ClientLoop } from "../../../src/protocols/redis/path/client-loop";
import { Share } from "../../../src/protocols/redis/path/spanning/share";
import type { TransactionCommand } from "../../../src/database/transactions/index";
import type { Operation } from "../checks/history";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around, before } from "../hooks";

/** The result has the operations of each shared transaction, in their order. */
export function watchSharers(process: ClusterProcess): WeakMap<TransactionCommand, readonly Operation[]> {
  const shared = new WeakMap<TransactionCommand, readonly Operation[]>();
  const operationsOf = ({ client, sent }: Share): readonly Operation[] => {
    const origin = process.originOf(client.id);
    let at = origin?.runningAt ?? 0;
    return sent.map(({ queued }, position) => {
      if (position > 0) at += queued === undefined ? 1 : queued.length + 2;
      return origin?.operations[at] ?? process.operationOf(client as ClientLoop);
    });
  };
  // The client of a blind write may be gone when its transaction begins.
  const ofShares = new WeakMap<Share, readonly Operation[]>();
  before(process.server.sharedTransactions, "add", (_name, share) => {
    if (!(share instanceof Share)) return;
    ofShares.set(share, operationsOf(share));
    around(share, "transactionOf", (transactionOf, shares) => {
      const transaction = transactionOf(shares);
      const operations = shares.flatMap((each) => ofShares.get(each)!);
      shared.set(transaction.command, operations);
      return transaction;
    });
  });
  return shared;
}
