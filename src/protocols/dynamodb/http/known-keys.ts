// Checks signatures with the access keys that this node has read lately. A key is read again after `KEY_LEASE_MS`, and its deletion
// is acknowledged only after that time. So a deleted key works on no node, and a busy key costs about one read per second.
// A key is also read again when the users have changed, because it may have been deleted with its user, whose name a new user has taken.
import type { AccessKey } from "../../../database/access/index";
import type { ByteString } from "../../../base/primitives/index";
import { KEY_LEASE_MS } from "../../../database/access/index";
import { utf8Bytes } from "../store/index";
import type { Flow, Task } from "../store/index";
import { isAuthentic, signingKeyOf } from "./signatures";
import type { Signature } from "./signatures";

interface KnownKey {
  readonly key: AccessKey;
  /** Monotonic. */
  readonly expiresMs: number;
  /** As this node knew it before it read the key. */
  readonly usersVersion: ByteString;
  /** For the scope of the last request. */
  signing?: { readonly scope: string; readonly key: Buffer };
}

const MAX_KEYS = 4096;

export class KnownKeys {
  private readonly keys = new Map<string, KnownKey>();

  /** The name of the key's user. undefined if there is no such key. Throws a DynamoError if the key cannot be read. */
  *verify(
    task: Task,
    signature: Signature,
    body: Buffer,
    usersVersion: ByteString,
  ): Flow<{ readonly user: ByteString; readonly isAuthentic: boolean } | undefined> {
    const known = yield* this.find(task, signature.keyId, usersVersion);
    if (known === undefined) return undefined;
    const { scope } = signature;
    if (known.signing?.scope !== scope) known.signing = { scope, key: signingKeyOf(known.key.secret, scope) };
    return { user: utf8Bytes(known.key.user), isAuthentic: isAuthentic(signature, known.signing.key, body) };
  }

  private *find(task: Task, id: string, usersVersion: ByteString): Flow<KnownKey | undefined> {
    const { clock } = task.scope;
    const nowMs = clock.monotonicMs();
    const known = this.keys.get(id);
    if (known?.usersVersion === usersVersion && nowMs < known.expiresMs) return known;
    const key = yield* task.run(task.operations.readAccessKey, id);
    this.keys.delete(id);
    if (key === null) return undefined;
    if (this.keys.size >= MAX_KEYS) this.keys.clear();
    const fresh = { key, usersVersion, expiresMs: nowMs + KEY_LEASE_MS };
    this.keys.set(id, fresh);
    return fresh;
  }
}
