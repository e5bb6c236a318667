// Protected mode refuses clients from other machines while the default user needs no password.
import type { Users } from "../../../database/access/index";
import type { LiveSettings } from "../../../database/facade/index";
import { isLocalAddress } from "../sockets/socket-layer";

/** The address is "host:port". */
export function isDenied(settings: LiveSettings, users: Users, remoteAddress: string): boolean {
  if (!settings.protectedMode || !users.defaultUser.rules.needsNoPassword) return false;
  return !isLocalAddress(remoteAddress);
}
