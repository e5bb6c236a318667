// The three kinds of data, and a command line. All of it runs with the user's own ACL rules.
import { tabbedPage } from "../../parts/marks";
import { CommandLine } from "./command-line";
import { OrderedKeys } from "./ordered-keys";
import { RedisKeys } from "./redis-keys";
import { Tables } from "./tables";

export const DataPage = tabbedPage("Data", "Browse the whole cluster, whichever shard a key is in.", [
  { name: "redis", title: "Redis keys", Section: RedisKeys },
  { name: "tables", title: "DynamoDB tables", Section: Tables },
  { name: "ordered", title: "Ordered keys", Section: OrderedKeys },
  { name: "command", title: "Command", Section: CommandLine },
]);
