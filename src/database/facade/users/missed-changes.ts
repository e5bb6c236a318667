// A node that was down, or is new, hears of some changes only after it has opened its ports. As in Redis, a client that has logged in before a
// password was changed stays logged in. But clients of such a node have logged in after that, so their logins end.
import { bytesOf, timeInEra } from "../../../base/primitives/index";
import type { ByteString, Clock } from "../../../base/primitives/index";
import type { UserRules, Users } from "../../access/index";
import { VERSION_BYTES } from "../../../storage/engine/index";
import type { Protocol } from "../protocol";

interface Server {
  readonly access: { readonly users: Users };
  readonly protocols: readonly Pick<Protocol, "requireLogins">[];
  readonly lacksUsers: boolean;
}

type Credentials = Pick<UserRules, "isEnabled" | "needsNoPassword" | "passwords">;

export class MissedChanges {
  private readonly startedMs: number;

  constructor(
    private readonly clock: Clock,
    private readonly server: Server,
  ) {
    this.startedMs = clock.monotonicMs();
  }

  /** Whether a change was made before this process began. `version` ends with its time, as a value header has it. */
  includes(version: ByteString): boolean {
    const { clock } = this;
    const changedMs = timeInEra(bytesOf(version.slice(-VERSION_BYTES)).readUIntBE(0, 6));
    // The node's time may have been wrong at its start.
    return changedMs < Math.floor(clock.wallMs() - (clock.monotonicMs() - this.startedMs));
  }

  /** Runs `take`, which makes a change count on this node. */
  taking(version: ByteString, take: () => void): void {
    const { access, lacksUsers, protocols } = this.server;
    if (!lacksUsers && !this.includes(version)) return take();
    const before = access.users.all.map((user) => {
      const { isEnabled, needsNoPassword, passwords } = user.rules;
      return { user, isEnabled, needsNoPassword, passwords };
    });
    take();
    for (const { user, ...old } of before) {
      // This brings the default user's password up to date.
      if (access.users.get(user.name) === undefined || stillAdmits(user.rules, old)) continue;
      for (const protocol of protocols) protocol.requireLogins?.(user, !old.needsNoPassword);
    }
  }
}

/** Whether every login that `old` has allowed would still succeed. */
function stillAdmits(now: Credentials, old: Credentials): boolean {
  if (!old.isEnabled || !now.isEnabled) return !old.isEnabled;
  if (now.needsNoPassword || old.needsNoPassword) return now.needsNoPassword;
  return old.passwords.every((password) => now.passwords.includes(password));
}
