// Reads keys of several groups without any message, if this node leads all of them. Nothing else runs meanwhile, so all values are current at
// the same moment.
//
// Committed data may lack the effects of a transaction whose client has its reply. Its keys are still locked, so such a read is not ready.
import { notReady } from "../../../../kv/index";
import { positionsBySite } from "../../../../transactions/index";
import type { ShortForm, TransactionKey } from "../../../../transactions/index";
import type { ValueHeader } from "../../../../storage/index";
import type { Client } from "../client";

/** Returns false if the command must run as a transaction. Otherwise the short form has all headers. The client's own writes must be committed. */
export function readHere({ placement }: Client, keys: readonly TransactionKey[], short: ShortForm): boolean {
  const places = positionsBySite(placement, keys);
  for (const { evaluator } of places.keys())
    if (evaluator?.available !== true || !evaluator.isCurrent) return false;
  const headers = new Array<ValueHeader | null>(keys.length).fill(null);
  for (const [site, positions] of places) {
    const evaluator = site.evaluator!;
    const session = evaluator.beginCommitted();
    for (const at of positions) {
      const { database, userKey } = keys[at]!;
      const header = session.header(session.database(database), userKey);
      if (header === notReady) {
        evaluator.abandon();
        return false;
      }
      headers[at] = header;
    }
    evaluator.finish();
  }
  return short.effectsOf(headers) !== undefined;
}
