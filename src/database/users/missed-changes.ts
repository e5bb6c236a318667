// A node that was down, or is new, hears of a password only after it has opened its ports. As in Redis, a client that has connected before a
// password was set stays logged in. But clients of such a node have connected after that, so they must log in.
import { bytesOf, timeInEra } from "../../base/index";
import type { ByteString, Clock } from "../../base/index";
import { VERSION_BYTES } from "../../storage/index";
import type { Protocol } from "../protocol";

interface Server {
  readonly access: { readonly users: { readonly areOptional: boolean } };
  readonly protocols: readonly Pick<Protocol, "requireLogins">[];
}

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
    const { access, protocols } = this.server;
    const wasOpen = access.users.areOptional;
    take();
    if (!wasOpen || access.users.areOptional || !this.includes(version)) return;
    for (const protocol of protocols) protocol.requireLogins?.();
  }
}
