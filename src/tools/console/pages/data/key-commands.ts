import type { Client } from "../../../../client/index";
import type { ChosenKey, KeyCommand } from "../../model/index";

export function commandsOn(client: Client, { key, database }: ChosenKey, signal: AbortSignal): KeyCommand {
  return async (command, ...params) =>
    (await client.query(command, [key, ...params], { database, signal })).rows;
}
