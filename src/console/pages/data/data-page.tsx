// The three kinds of data, and a command line. All of it runs with the user's own ACL rules.
import type { JSX } from "preact";
import { PageHead, Tabs } from "../../parts/marks";
import type { PageProps } from "../page";
import { CommandLine } from "./command-line";
import { OrderedKeys } from "./ordered-keys";
import { RedisKeys } from "./redis-keys";
import { Tables } from "./tables";

const SECTIONS = [
  { name: "redis", title: "Redis keys", Section: RedisKeys },
  { name: "tables", title: "DynamoDB tables", Section: Tables },
  { name: "ordered", title: "Ordered keys", Section: OrderedKeys },
  { name: "command", title: "Command", Section: CommandLine },
];

export function DataPage({ section }: PageProps): JSX.Element {
  return (
    <>
      <PageHead title="Data" lead="Browse the whole cluster, whichever shard a key is in." />
      <Tabs page="data" sections={SECTIONS} wanted={section} />
    </>
  );
}
