// `basalt access-keys`: creates, lists and deletes the keys with which clients of the DynamoDB API sign their requests.
import { accessKeyOptions } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation } from "../subcommand";
import { tableText } from "../../tools/terminal/index";
import { DynamoDbClient } from "./dynamodb-client";
import { withPortOf } from "./node-ports";

interface KeyPage {
  readonly AccessKeys: readonly {
    readonly AccessKeyId: string;
    readonly UserName: string;
    readonly CreateDate: number;
    readonly UserExists: boolean;
  }[];
  readonly Marker?: string;
}

type NewKey = Readonly<Record<"AccessKeyId" | "SecretAccessKey", string>>;

const SERVICE = "Basalt_20120810";

export const ACCESS_KEYS = subcommand({
  description: `On a server with a password, clients of the DynamoDB API sign their requests with an access key. Each key belongs to a
user. These commands need a user that may run ACL SETUSER. Any node will do.`,
  epilogue: epilogueOf("passwordFile"),
  options: accessKeyOptions,
  actions: {
    "create USER": {
      meaning: "make a key that has the rights of this user; its secret is shown only once",
      async run(call, UserName) {
        const client = await clientOf(call);
        const key: NewKey = await client.call(`${SERVICE}.CreateAccessKey`, {
          UserName,
        });
        call.print(`AWS_ACCESS_KEY_ID=${key.AccessKeyId}\nAWS_SECRET_ACCESS_KEY=${key.SecretAccessKey}\n`);
      },
    },
    list: {
      meaning: "show all keys and their users",
      async run(call) {
        const client = await clientOf(call);
        const rows: string[][] = [];
        let Marker: string | undefined;
        do {
          const page: KeyPage = await client.call(`${SERVICE}.ListAccessKeys`, { Marker });
          for (const { AccessKeyId, CreateDate, UserName, UserExists } of page.AccessKeys) {
            const created = new Date(CreateDate * 1000).toISOString().replace(/\.\d+/, "");
            rows.push([AccessKeyId, created, UserExists ? UserName : `${UserName} (deleted)`]);
          }
          Marker = page.Marker;
        } while (Marker !== undefined);
        call.print(
          rows.length === 0 ? "There are no access keys.\n" : tableText(["key", "created", "user"], rows),
        );
      },
    },
    "delete KEY": {
      meaning: "delete a key; afterwards no node accepts it",
      async run(call, AccessKeyId) {
        const client = await clientOf(call);
        await client.call(`${SERVICE}.DeleteAccessKey`, { AccessKeyId });
        call.print(`The key ${AccessKeyId} is deleted.\n`);
      },
    },
  },
});

async function clientOf(call: Invocation<ValuesOf<typeof accessKeyOptions>>): Promise<DynamoDbClient> {
  return new DynamoDbClient(await withPortOf(call, "dynamodb"));
}
