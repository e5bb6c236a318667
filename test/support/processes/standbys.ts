// Starts standbys, and waits for them.
import { AdminClient } from "../../../src/tools/admin-client/index";
import type { StandbyStatus } from "../../../src/cluster/control/index";
import { eventually } from "../cluster/deadlines";
import { DUMMY_AWS } from "./archive-commands";
import { BasaltProcess } from "./basalt-process";
import type { BasaltOptions } from "./basalt-process";

export function adminAddressOf({ ports }: BasaltProcess): string {
  return `127.0.0.1:${ports["admin"]}`;
}

export function startStandby(standbyOf: string, options: BasaltOptions): Promise<BasaltProcess> {
  const flags = ["--admin-port", "0", ...(options.flags ?? [])];
  return BasaltProcess.start({ ...options, standbyOf, flags, environment: DUMMY_AWS });
}

/** Resolves with the first status that passes the test. */
export function standbyStatus(
  standby: BasaltProcess,
  isAwaited: (status: StandbyStatus) => boolean = () => true,
  limitMs = 60_000,
): Promise<StandbyStatus> {
  return eventually(limitMs, "the standby has not reached the state", async () => {
    const admin = new AdminClient({ secret: "", tls: undefined });
    // The call fails while the node starts again.
    const status = await admin
      .call(adminAddressOf(standby), "standbyStatus", {}, 10_000)
      .catch(() => undefined);
    admin.close();
    return status !== undefined && isAwaited(status) ? status : undefined;
  });
}

/** Resolves when the standby has all that was acknowledged before this call. The clocks of two processes differ a little. */
export function caughtUp(standby: BasaltProcess, limitMs?: number): Promise<StandbyStatus> {
  const nowMs = Date.now() + 50;
  return standbyStatus(standby, ({ momentMs }) => momentMs >= nowMs, limitMs);
}
