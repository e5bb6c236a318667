// Checks the rows of a backup before they are stored, and gives its users and settings a new version.
import { ACCESS_KEY_PREFIX, USERS_VERSION, USER_PREFIX, decodeAccessKey } from "../../database/access/index";
import type { AccessKey } from "../../database/access/index";
import { BasaltError } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { RenewRow } from "../../cluster/control/index";
import { SETTINGS_KEY, decodeSettings, encodeSettings } from "../../database/facade/index";
import type { Database } from "../../database/facade/index";
import { FEED_LIST_ROW, FeedList, notReady } from "../../database/kv/index";
import { VERSION_BYTES, versionBytes } from "../../storage/engine/index";

type Readers = Pick<Database, "parameters" | "access" | "protocols">;

const FORMAT = "\x01";

/**
 * A node ends if it reads a corrupt row, and background jobs read rows without being asked. So a restore must not bring such a row.
 * Each row is judged alone: this does not find a missing row, or rows that contradict each other.
 */
export function isReadableRow(readers: Readers, key: ByteString, value: ByteString): boolean {
  try {
    return read(readers, key, value);
  } catch (error) {
    if (error instanceof BasaltError || error instanceof SyntaxError) return false;
    throw error;
  }
}

function read({ parameters, access, protocols }: Readers, key: ByteString, value: ByteString): boolean {
  if (key === SETTINGS_KEY)
    return decodeSettings(value).every((setting) => {
      const parameter = parameters.find(setting.name);
      return parameter?.isShared === true && !("problem" in parameter.judge(setting.value));
    });
  if (key === USERS_VERSION)
    return value.startsWith(FORMAT) && value.length === FORMAT.length + VERSION_BYTES;
  if (key.startsWith(ACCESS_KEY_PREFIX)) {
    const found = decodeAccessKey(value) as AccessKey | null;
    return [found?.id, found?.secret, found?.user].every((field) => typeof field === "string");
  }
  if (key.startsWith(USER_PREFIX)) access.users.rulesOf(key.slice(USER_PREFIX.length), value);
  return protocols.every((protocol) => protocol.isReadableRow(key, value));
}

/** Nodes take users and settings only if they are newer than those that they know. */
export const renewRow: RenewRow = (session, key, value) => {
  const newVersion = (): ByteString => {
    const { versionMs, versionCounter } = session.newVersion();
    return versionBytes(versionMs, versionCounter);
  };
  if (key === USERS_VERSION) return value.slice(0, -VERSION_BYTES) + newVersion();
  if (key === FEED_LIST_ROW) return FeedList.decode(value).restored().encode();
  if (key !== SETTINGS_KEY) return value;
  const present = session.get(key);
  if (present === notReady) return notReady;
  const restored = decodeSettings(value).map((setting) => ({ ...setting, version: newVersion() }));
  const others = decodeSettings(present).filter(({ name }) => !restored.some((each) => each.name === name));
  return encodeSettings([...others, ...restored]);
};
