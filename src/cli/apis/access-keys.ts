// `basalt access-keys`: creates, lists and deletes the keys with which clients of the DynamoDB API sign their requests.
import { accessKeyOptions } from "../../config/index";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { runApiCommand } from "./api-command";
import type { ApiCommand } from "./api-command";
import { DynamoDbClient } from "./dynamodb-client";
import { tableText } from "../table-text";

interface KeyPage {
  readonly AccessKeys: readonly {
    readonly AccessKeyId: string;
    readonly UserName: string;
    readonly CreateDate: number;
    readonly UserExists: boolean;
  }[];
  readonly Marker?: string;
}

const SERVICE = "Basalt_20120810";

const ACTIONS: Readonly<Record<string, Action<DynamoDbClient>>> = {
  create: {
    arguments: ["USER"],
    meaning: "make a key that has the rights of this user; its secret is shown only once",
    async run(client, [UserName], print) {
      const key = await client.call<{ AccessKeyId: string; SecretAccessKey: string }>(
        `${SERVICE}.CreateAccessKey`,
        { UserName },
      );
      print(`AWS_ACCESS_KEY_ID=${key.AccessKeyId}\nAWS_SECRET_ACCESS_KEY=${key.SecretAccessKey}\n`);
      return true;
    },
  },
  list: {
    arguments: [],
    meaning: "show all keys and their users",
    async run(client, _given, print) {
      const rows = [["key", "created", "user"]];
      let Marker: string | undefined;
      do {
        const page: KeyPage = await client.call(`${SERVICE}.ListAccessKeys`, { Marker });
        for (const { AccessKeyId, CreateDate, UserName, UserExists } of page.AccessKeys) {
          const created = new Date(CreateDate * 1000).toISOString().replace(/\.\d+/, "");
          rows.push([AccessKeyId, created, UserExists ? UserName : `${UserName} (deleted)`]);
        }
        Marker = page.Marker;
      } while (Marker !== undefined);
      print(rows.length === 1 ? "There are no access keys.\n" : tableText(rows));
      return true;
    },
  },
  delete: {
    arguments: ["KEY"],
    meaning: "delete a key; afterwards no node accepts it",
    async run(client, [AccessKeyId], print) {
      await client.call(`${SERVICE}.DeleteAccessKey`, { AccessKeyId });
      print(`The key ${AccessKeyId} is deleted.\n`);
      return true;
    },
  },
};

const COMMAND: ApiCommand<typeof accessKeyOptions, DynamoDbClient> = {
  name: "access-keys",
  options: accessKeyOptions,
  actions: ACTIONS,
  introduction: `On a server with a password, clients of the DynamoDB API sign their requests with an access key. Each key belongs to a user.
These commands need a user that may run ACL SETUSER. Any node will do.`,
  client: (options) => new DynamoDbClient(options),
};

/** Runs `basalt access-keys WORDS` and returns the exit code. */
export function runAccessKeys(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runApiCommand(COMMAND, words, line);
}
