// A transfer owns its target. It asks here before it overwrites data that applications may have written.
import { CLIENT_NAME } from "./redis-connection";
import type { RedisConnection } from "./redis-connection";

/** Commands that may write, beside those of the category `write`. */
const MAY_WRITE = ["exec", "eval", "evalsha", "fcall"];

/** The line in CLIENT LIST of a client that is not part of a transfer, and whose last command may have written something. */
export async function otherWriter(connection: RedisConnection): Promise<string | undefined> {
  const filtered = await connection.call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write");
  // Redis 6 lacks that command.
  const listed = Array.isArray(filtered) ? filtered : await connection.demand("ACL", "CAT", "write");
  const writing = new Set([...(Array.isArray(listed) ? listed.map(String) : []), ...MAY_WRITE]);
  const clients = (await connection.demandText("CLIENT", "LIST")).split("\n");
  return clients.find((client) => {
    const command = / cmd=(\S+)/.exec(client)?.[1] ?? "";
    return writing.has(command) && !client.includes(` name=${CLIENT_NAME} `);
  });
}
