// Gives the users and settings of a backup a new version. Nodes take them only if they are newer than those that they know.
import { USERS_VERSION } from "../access/index";
import { SETTINGS_KEY, decodeSettings, encodeSettings } from "../adapters/redis/index";
import type { ByteString } from "../base/index";
import type { RenewRow } from "../cluster/index";
import { notReady } from "../kv/index";
import { VERSION_BYTES, versionBytes } from "../storage/index";

export const renewRow: RenewRow = (session, key, value) => {
  const newVersion = (): ByteString => {
    const { versionMs, versionCounter } = session.newVersion();
    return versionBytes(versionMs, versionCounter);
  };
  if (key === USERS_VERSION) return value.slice(0, -VERSION_BYTES) + newVersion();
  if (key !== SETTINGS_KEY) return value;
  const present = session.get(key);
  if (present === notReady) return notReady;
  const restored = decodeSettings(value).map((setting) => ({ ...setting, version: newVersion() }));
  const others = decodeSettings(present).filter(({ name }) => !restored.some((each) => each.name === name));
  return encodeSettings([...others, ...restored]);
};
