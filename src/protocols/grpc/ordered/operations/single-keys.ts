// Operations on one key, outside a client's transaction.
import { Layout } from "../../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../../base/primitives/index";
import type { Operation } from "../../../../database/dispatch/index";
import { loaded } from "../../../../database/kv/index";
import type { Lifetimes } from "../limits";
import { DELETED, headKey } from "../row-formats";
import { ZERO_TIME } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, flag, integer, nullable, oneOf, text } from "./payloads";
import {
  READ_STATUSES,
  admitRead,
  contentAt,
  dropIntent,
  headOf,
  isLive,
  stateOf,
  storeValue,
  valueOf,
  writeHead,
} from "./versions";

/** The value null deletes the key. */
export const MUTATION = Layout.of({ key: text, value: nullable(text) });
export type Mutation = LaidOut<typeof MUTATION>;

/** `locked`: a client's transaction has a live intent on the key, so nothing was written. */
type Written = "written" | "locked";

function writing(name: string, kind: "write" | "remove"): Operation<Mutation, Written> {
  return {
    name,
    kind,
    isClientWrite: true,
    codec: codecOf(MUTATION, oneOf("written", "locked")),
    targets: ({ key }) => [{ row: headKey(key) }],
    *run(rows, { key, value }) {
      const state = yield* loaded(() => stateOf(rows, key));
      if (state.intent !== null) {
        if (isLive(rows, state.intent)) return "locked";
        dropIntent(rows, key, state.intent);
      }
      writeHead(rows, state, storeValue(rows, key, value));
      return "written";
    },
  };
}

export const PUT = writing("ordered.put", "write");
export const DELETE = writing("ordered.delete", "remove");

/** If `group` is not 0, a key of any other group counts as absent. */
const GET = Layout.of({ key: text, group: integer, at: text, isClients: flag });
const GOT = Layout.of({ status: oneOf(...READ_STATUSES), value: nullable(text) });

export function getOperation(lifetimes: Lifetimes): Operation<LaidOut<typeof GET>, LaidOut<typeof GOT>> {
  return {
    name: "ordered.get",
    kind: "read",
    codec: codecOf(GET, GOT),
    targets: ({ key }) => [{ row: headKey(key) }],
    *run(rows, input) {
      const { key, group, at } = input;
      const status = yield* admitRead(rows, key, input, lifetimes);
      if (status !== "read" || (group !== 0 && rows.groupOf(headKey(key)) !== group))
        return { status, value: null };
      const head = yield* loaded(() => headOf(rows, key));
      const content = yield* loaded(() => contentAt(rows, key, head, at));
      return { status, value: content === DELETED ? null : yield* loaded(() => valueOf(rows, key, content)) };
    },
  };
}

/** When a key was last written or deleted. `ZERO_TIME` if it has no head. */
export const LATEST_COMMIT: Operation<ByteString, Timestamp> = {
  name: "ordered.latestCommit",
  kind: "read",
  codec: codecOf(text, text),
  targets: (key) => [{ row: headKey(key) }],
  *run(rows, key) {
    return (yield* loaded(() => headOf(rows, key)))?.time ?? ZERO_TIME;
  },
};
