// Basalt's own actions, which `basalt access-keys` calls. At AWS, this is the work of IAM.
import { KEY_DELETION_WAIT_MS, newAccessKey } from "../../../database/access/index";
import { checked, required, struct, text } from "../requests/shapes";
import type { Json } from "../requests/shapes";
import { DynamoError, notFound } from "../store/index";
import type { Flow } from "../store/index";
import { audited } from "./call";
import type { Call, Note } from "./call";

const CREATE = struct({ UserName: required(text({ min: 1, max: 1024 })) });
const DELETE = struct({ AccessKeyId: required(text({ min: 1, max: 128, pattern: "\\w+" })) });
const LIST = struct({ Marker: text({ max: 256 }) });

export const createAccessKey = audited("access_key.create", create);
export const deleteAccessKey = audited("access_key.delete", remove);

function* create(call: Call, body: Json, note: Note): Flow<Json> {
  const { UserName: user } = checked(CREATE, body);
  note.detail = `for ${user}`;
  call.authorize("administer");
  if (call.caller.hasUser?.(user) !== true) throw notFound(`User: ${user}. Create it with ACL SETUSER.`);
  const key = newAccessKey(user, call.scope.clock.wallMs());
  note.resourceId = key.id;
  if (!(yield* call.run(call.operations.addAccessKey, key)))
    throw new DynamoError("ResourceInUseException", "The new key's random id is taken. Try again.");
  return { AccessKeyId: key.id, SecretAccessKey: key.secret, UserName: user };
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
function* remove(call: Call, body: Json, note: Note): Flow<Json> {
  const { AccessKeyId: id } = checked(DELETE, body);
  // Anything else may be a misplaced secret.
  if (id.startsWith("BK")) note.resourceId = id;
  call.authorize("administer");
  const wasThere = yield* call.run(call.operations.deleteAccessKey, id);
  // An earlier call without a reply may have deleted it a moment ago.
  yield* call.pause(KEY_DELETION_WAIT_MS);
  if (!wasThere) throw notFound(`Access key: ${id}`);
  return {};
}
