// The pages that consist of sections.
import type { JSX } from "preact";
import type { PageProps } from "../app/cluster";
import { PageHead } from "../parts/index";
import { AccessKeys } from "./access/access-keys";
import { AuditLog } from "./access/audit-log";
import { Users } from "./access/users";
import { ClientsCard } from "./activity/clients";
import { HotKeysCard, LargestKeysCard } from "./activity/notable-keys";
import { SlowCommandsCard } from "./activity/slow-commands";
import { CommandLine } from "./data/command-line";
import { Feeds } from "./data/feeds";
import { OrderedKeys } from "./data/ordered-keys";
import { RedisKeys } from "./data/redis-keys";
import { Tables } from "./data/tables";

/** All of it runs with the user's own ACL rules. */
export const DataPage = tabbedPage("Data", "Browse the whole cluster, whichever shard a key is in.", [
  { name: "redis", title: "Redis keys", Section: RedisKeys },
  { name: "feeds", title: "Feeds", Section: Feeds },
  { name: "tables", title: "DynamoDB tables", Section: Tables },
  { name: "ordered", title: "Ordered keys", Section: OrderedKeys },
  { name: "command", title: "Command", Section: CommandLine },
]);

export const ActivityPage = tabbedPage("Activity", "What the Redis clients of all nodes do.", [
  { name: "slow", title: "Slow commands", Section: () => <SlowCommandsCard /> },
  { name: "hot", title: "Hot keys", Section: HotKeysCard },
  { name: "largest", title: "Largest keys", Section: LargestKeysCard },
  { name: "clients", title: "Clients", Section: () => <ClientsCard /> },
]);

export const AccessPage = tabbedPage("Access", "One set of users serves every port of every node.", [
  { name: "users", title: "Users and roles", Section: Users },
  { name: "keys", title: "Access keys", Section: AccessKeys },
  { name: "audit", title: "Audit log", Section: AuditLog },
]);

type Section = { name: string; title: string; Section: (props: PageProps) => JSX.Element };

/** A page with links to its sections, and the current section below them. Its address is its title in lower case. */
function tabbedPage(title: string, lead: string, sections: readonly Section[]) {
  return (props: PageProps): JSX.Element => {
    const current = sections.find(({ name }) => name === props.section) ?? sections[0]!;
    const addressOf = ({ name }: Section): string => `#/${title.toLowerCase()}/${name}`;
    return (
      <>
        <PageHead title={title} lead={lead} />
        <nav class="tabs" aria-label="Sections">
          {sections.map((each) => (
            <a href={addressOf(each)} aria-current={each === current ? "page" : undefined}>
              {each.title}
            </a>
          ))}
        </nav>
        <current.Section {...props} />
      </>
    );
  };
}
