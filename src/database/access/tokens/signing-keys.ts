// The keys that sign tokens. They are one row of group 1, so every node has them.
import type { ByteString } from "../../../base/primitives/index";
import { jsonCodec } from "../../dispatch/index";
import type { Operation } from "../../dispatch/index";
import { loaded } from "../../kv/index";
import { FIRST_GROUP } from "../../routing/index";
import { groupRowKey } from "../../../storage/engine/index";
import { decodeJsonRow, encodeJsonRow } from "../json-rows";

export interface SigningKey {
  /** Rises with each key. */
  readonly id: number;
  /** In base64. */
  readonly secret: string;
  readonly createdMs: number;
}

/** The newest comes first, and signs. The others only check earlier tokens. */
export type SigningKeys = readonly SigningKey[];

export interface NewKey {
  readonly secret: string;
  /** `ensure` adds a key only if there is none. `revoke` deletes all earlier ones. */
  readonly mode: "ensure" | "rotate" | "revoke";
}

export const SIGNING_KEYS_ROW = groupRowKey(FIRST_GROUP, "signingKeys");
const KEPT_KEYS = 16;
const targets = () => [{ group: FIRST_GROUP }];

export function decodeSigningKeys(row: ByteString | null): SigningKeys {
  return row === null ? [] : (decodeJsonRow(row, "The row of signing keys") as SigningKeys);
}

export const readSigningKeys: Operation<null, SigningKeys> = {
  name: "access.readSigningKeys",
  kind: "read",
  codec: jsonCodec(),
  targets,
  *run(rows) {
    return decodeSigningKeys(yield* loaded(() => rows.get(SIGNING_KEYS_ROW)));
  },
};

export const addSigningKey: Operation<NewKey, SigningKeys> = {
  name: "access.addSigningKey",
  // The row stays small, and operators must be able to log in while disks are short.
  kind: "remove",
  codec: jsonCodec(),
  targets,
  *run(rows, { secret, mode }) {
    const before = yield* readSigningKeys.run(rows, null);
    if (mode === "ensure" && before.length > 0) return before;
    const key = { id: (before[0]?.id ?? 0) + 1, secret, createdMs: rows.nowMs };
    const keys = [key, ...(mode === "revoke" ? [] : before.slice(0, KEPT_KEYS - 1))];
    rows.put(SIGNING_KEYS_ROW, encodeJsonRow(keys));
    return keys;
  },
};
