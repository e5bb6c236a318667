// Where the users of Redis clients come from at start: the file of --aclfile, or the table [users] of the configuration file.
// They count until the database has users of its own.
import { readFileSync } from "node:fs";
import * as path from "node:path";
import { errorText } from "../../base/primitives/index";
import { badOption, replaceFile, utf8Of } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import type { Database, DatabaseOptions } from "../../database/facade/index";
import type { Logger } from "../../base/observability/index";
import type { UserFile } from "../../database/access/index";

/** Throws BasaltError BAD_OPTION if users are defined in both places. */
export function configuredUsers(
  { aclfile, configFile = "", redisUsers }: ServerConfig,
  logger: Logger,
): Pick<DatabaseOptions, "userFile" | "configuredUsers"> {
  const hasTable = redisUsers !== undefined && redisUsers.size > 0;
  if (aclfile === undefined && !hasTable) return {};
  if (aclfile === undefined) {
    const lines = [...redisUsers!].map(([name, rules]) => `user ${name} ${rules.replaceAll("\n", " ")}\n`);
    const text = Buffer.from(lines.join(""), "utf8").toString("latin1");
    return { configuredUsers: { path: configFile, read: () => text } };
  }
  if (hasTable) {
    throw badOption(`Define users in ${aclfile} (aclfile) or in the table [users], not in both.`);
  }
  return { userFile: userFileAt(path.resolve(aclfile), logger) };
}

function userFileAt(file: string, logger: Logger): UserFile {
  return {
    path: file,
    read: () => utf8Of(readFileSync(file)).toString("latin1"),
    write: (text) => {
      try {
        // Passwords are hashed, but short ones can be guessed.
        replaceFile(file, Buffer.from(text, "latin1"));
      } catch (error) {
        logger.warn({ file, error: errorText(error) }, "the file of users could not be written");
        throw error;
      }
    },
  };
}

/** Says so if the configured users or password have no effect, or contradict each other. */
export function warnOfUnusedAccess(config: ServerConfig, { access }: Database, logger: Logger): void {
  const { hasStoredUsers, configuresNoPassword, users } = access;
  if (hasStoredUsers && (config.aclfile !== undefined || (config.redisUsers?.size ?? 0) > 0)) {
    logger.info(
      {},
      "the database has stored users, so the configured ones do not count. ACL LOAD reads the aclfile again",
    );
  }
  if (config.requirepass === "") return;
  const file = config.aclfile ?? config.configFile;
  if (!users.defaultUser.rules.usesServerPassword) {
    const setter = hasStoredUsers ? "ACL SETUSER" : file;
    logger.warn({}, `requirepass has no effect, because ${setter} has set the password of the default user`);
  } else if (configuresNoPassword && !hasStoredUsers) {
    logger.warn(
      {},
      `${file} says nopass for the default user, but requirepass is set: clients need that password`,
    );
  }
}
