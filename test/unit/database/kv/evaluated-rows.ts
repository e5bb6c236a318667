// Writes single rows by evaluations of their own. This file is shared by tests and holds no test.
import { ValueEncoding, ValueType } from "../../../../src/storage/engine/index";
import type { KvNode } from "./kv-node";

/** Returns what `finish` returns. */
export function put(node: KvNode, key: string, value: string): number {
  node.evaluator.beginLatest().put(key, value);
  return node.evaluator.finish();
}

export function setHeader(node: KvNode, userKey: string, expiryMs: number): void {
  const session = node.evaluator.beginLatest();
  session.putHeader(session.database(0), userKey, {
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs,
    ...session.newVersion(),
    length: 1,
    rest: "v",
  });
  node.evaluator.finish();
}
