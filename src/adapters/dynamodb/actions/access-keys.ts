// Basalt's own actions, which `basalt access-keys` calls. At AWS, this is the work of IAM.
import { randomBytes } from "node:crypto";
import { Level } from "../../../base/index";
import { checked, required, struct, text } from "../requests/shapes";
import type { Json } from "../requests/shapes";
import { DynamoError, belowLevel, notFound } from "../store/index";
import type { Flow } from "../store/index";
import type { Call } from "./call";

/** A node trusts a key for this long after it has begun to read it. */
export const KEY_LEASE_MS = 1000;
/** Allows for clocks that run at different speeds. */
const DELETION_WAIT_MS = 1.1 * KEY_LEASE_MS;

const CREATE = struct({ UserName: required(text({ min: 1, max: 1024 })) });
const DELETE = struct({ AccessKeyId: required(text({ min: 1, max: 128, pattern: "\\w+" })) });
const LIST = struct({ Marker: text({ max: 256 }) });

export function* createAccessKey(call: Call, body: Json): Flow<Json> {
  const { UserName: user } = checked(CREATE, body);
  call.authorize("administer");
  if (call.caller.hasUser?.(user) !== true) throw notFound(`User: ${user}. Create it with ACL SETUSER.`);
  if (!call.scope.level.use(Level.tables)) throw belowLevel();
  const id = `BK${randomBytes(9).toString("hex").toUpperCase()}`;
  const secret = randomBytes(20).toString("hex");
  const key = { id, secret, user, createdMs: call.scope.clock.wallMs() };
  if (!(yield* call.run(call.operations.addAccessKey, key)))
    throw new DynamoError("ResourceInUseException", "The new key's random id is taken. Try again.");
  return { AccessKeyId: id, SecretAccessKey: secret, UserName: user };
}

export function* listAccessKeys(call: Call, body: Json): Flow<Json> {
  const { Marker: from = "" } = checked(LIST, body);
  call.authorize("administer");
  const { keys, next } = yield* call.run(call.operations.listAccessKeys, from);
  return {
    AccessKeys: keys.map(({ id, user, createdMs }) => ({
      AccessKeyId: id,
      UserName: user,
      CreateDate: createdMs / 1000,
      UserExists: call.caller.hasUser?.(user),
    })),
    Marker: next ?? undefined,
  };
}

/** The reply waits until no node trusts the key any more. */
export function* deleteAccessKey(call: Call, body: Json): Flow<Json> {
  const { AccessKeyId: id } = checked(DELETE, body);
  call.authorize("administer");
  const wasThere = yield* call.run(call.operations.deleteAccessKey, id);
  // An earlier call without a reply may have deleted it a moment ago.
  yield* call.pause(DELETION_WAIT_MS);
  if (!wasThere) throw notFound(`Access key: ${id}`);
  return {};
}
