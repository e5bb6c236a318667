// The log of denied commands and logins, for ACL LOG. Each node has a log of its own clients, in memory.
//
// Repeated denials of the same thing share an entry, so that a misconfigured client does not push out everything else.
import { shortened } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { LiveSettings } from "../settings/live-settings";

export interface DeniedAccess {
  readonly reason: "command" | "key" | "channel" | "auth" | "tls-cert";
  readonly context: "toplevel" | "multi" | "lua";
  /** The command, key or channel. For a failed login, the command that tried it. */
  readonly object: ByteString;
  readonly user: ByteString;
  /** The line of CLIENT LIST. */
  readonly client: ByteString;
}

interface Entry extends DeniedAccess {
  readonly count: number;
  readonly atMs: number;
}

/** A denial joins an entry among the newest ones, if that is not older than this. */
const JOINED_WITHIN_MS = 60_000;
const JOINED_AMONG = 10;

export class AccessLog {
  /** Newest first. */
  private entries: Entry[] = [];

  constructor(private readonly settings: LiveSettings) {}

  add(denied: DeniedAccess, nowMs: number): void {
    const { reason, context } = denied;
    const [object, user, client] = [
      shortened(denied.object),
      shortened(denied.user),
      shortened(denied.client),
    ];
    const at = this.entries
      .slice(0, JOINED_AMONG)
      .findIndex(
        (entry) =>
          entry.reason === reason &&
          entry.context === context &&
          entry.object === object &&
          entry.user === user &&
          Math.abs(nowMs - entry.atMs) <= JOINED_WITHIN_MS,
      );
    const [known] = at < 0 ? [] : this.entries.splice(at, 1);
    this.entries.unshift({
      reason,
      context,
      object,
      user,
      client,
      count: (known?.count ?? 0) + 1,
      atMs: nowMs,
    });
    if (this.entries.length > this.settings.aclLogMaxEntries) {
      this.entries.length = this.settings.aclLogMaxEntries;
    }
  }

  newest(count: number): readonly Entry[] {
    return this.entries.slice(0, count);
  }

  clear(): void {
    this.entries = [];
  }
}
