// A node that was down, or is new, hears of a password only after it has opened its ports. As in Redis, a client that has connected before a
// password was set stays logged in. But clients of such a node have connected after that, so they must log in.
import type { ByteString, Clock } from "../../../base/index";
import { VERSION_BYTES, versionBytes } from "../../../storage/index";

interface Server {
  readonly clock: Clock;
  readonly access: { readonly users: { readonly areOptional: boolean } };
  readonly clients: { values(): Iterable<{ authenticated: boolean }> };
}

export class MissedChanges {
  private readonly started: ByteString;

  constructor(private readonly server: Server) {
    this.started = versionBytes(server.clock.wallMs(), 0);
  }

  /** Whether a change was made before this process began. `version` ends with its time, as a value header has it. */
  includes(version: ByteString): boolean {
    return version.slice(-VERSION_BYTES) < this.started;
  }

  /** Runs `take`, which makes a change count on this node. */
  taking(version: ByteString, take: () => void): void {
    const { access, clients } = this.server;
    const wasOpen = access.users.areOptional;
    take();
    if (!wasOpen || access.users.areOptional || !this.includes(version)) return;
    for (const client of clients.values()) client.authenticated = false;
  }
}
