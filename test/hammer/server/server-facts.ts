// Facts about the server under test that the generator needs to write commands that succeed. They are read once, over
// the wire.
import { eventually } from "../../support/cluster/deadlines";
import type { RedisClient } from "../../support/processes/redis-client";
import { readDocumentation } from "../commands/documentation";
import type { DocumentedCommand } from "../commands/documentation";

export interface ServerFacts {
  readonly commands: readonly DocumentedCommand[];
  readonly commandNames: readonly string[];
  /** ACL categories without their `@`. */
  readonly categories: readonly string[];
  /** Parameters of CONFIG with their present values, which CONFIG SET may set again without harm. */
  readonly settings: ReadonlyMap<string, string>;
  /** Groups of commands that own a data type: each gets keys of its own. */
  readonly dataGroups: readonly string[];
  /** The ids of all nodes, for CLUSTER. */
  readonly nodeIds: readonly string[];
}

/** The group of DEL, RENAME, COPY … which work on keys of every type. */
const ANY_TYPE = "generic";

export async function readServerFacts(client: RedisClient): Promise<ServerFacts> {
  const commands = await readDocumentation(client);
  const pairs = await client.send("CONFIG", "GET", "*");
  if (!Array.isArray(pairs)) throw new Error("CONFIG GET * does not answer with a list");
  const settings = new Map<string, string>();
  for (let at = 0; at < pairs.length; at += 2) settings.set(String(pairs[at]), String(pairs[at + 1]));
  const owners = commands.filter(
    ({ flags, hasKeys, group }) => hasKeys && flags.has("write") && group !== ANY_TYPE,
  );
  return {
    commands,
    commandNames: commands.map(({ name }) => name),
    categories: [...new Set(commands.flatMap(({ categories }) => [...categories]))].map((word) =>
      word.slice(1),
    ),
    settings,
    dataGroups: [...new Set(owners.map(({ group }) => group))],
    nodeIds: await idsOfNodes(client),
  };
}

/** CLUSTER SLOTS answers with ranges: the first and the last slot, the leader (host, port, id …), its replicas. */
function idsOfNodes(client: RedisClient): Promise<string[]> {
  // A new cluster learns the addresses of its nodes a moment after its first election.
  return eventually(10_000, "CLUSTER SLOTS names no node", async () => {
    const ranges = await client.send("CLUSTER", "SLOTS");
    const [range] = Array.isArray(ranges) ? ranges : [];
    const nodes = Array.isArray(range) ? range.slice(2) : [];
    return nodes.length === 0 ? undefined : nodes.map((node) => String(Array.isArray(node) ? node[2] : node));
  });
}
