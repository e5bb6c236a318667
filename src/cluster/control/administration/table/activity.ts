// The operations on the activity of Redis clients. `run` reports on one node, and `manage` asks all nodes, or the named one.
import type { Answer } from "../../../peers/index";
import type { AdministeredNode } from "../administered-node";
import { ID, numeral, optional, renamed, text } from "../manager/forms";
import type { ValuesIn } from "../manager/forms";
import { checkNode, clusterOf, notFound, valueOf } from "../manager/manager";
import type { ActivityName, Manager } from "../manager/manager";
import { route } from "../manager/route";
import type { NodeActivity } from "../node-activity";
import { operation } from "../operation";
import { refused } from "../refusals";
import { CLIENTS, HOT_KEYS, LARGEST_KEYS, SLOW_COMMANDS } from "../views/activity";

const OF_NODE = { node: optional(ID) };

export const ACTIVITY = {
  slowCommands: operation({
    right: "operate",
    routes: [
      route("GET /slow-commands", "The slow logs of all nodes, the newest command first", {
        takes: OF_NODE,
        reply: SLOW_COMMANDS,
      }),
    ],
    manage: onNodes("slowCommands"),
    run: (node) => watch(node, (each) => each.slowCommands()),
  }),
  listClients: operation({
    right: "operate",
    routes: [route("GET /clients", "The Redis clients of all nodes", { takes: OF_NODE, reply: CLIENTS })],
    manage: onNodes("listClients"),
    run: (node) => watch(node, (each) => each.listClients()),
  }),
  closeClient: operation({
    right: "administer",
    audit: () => ["client.close"],
    runsOnStandby: true,
    routes: [
      route("POST /nodes/{id}/close-client", "Close the connection of a Redis client", {
        params: { node: renamed("id", ID) },
        takes: {
          id: numeral({ pattern: "^[0-9]{1,15}$", description: "the id of a client" }),
          address: text({ maxLength: 300 }),
        },
        note: ({ node, address }) => ({ resourceId: address, detail: `on node ${node}` }),
      }),
    ],
    manage: async (manager, { node, ...client }: { node: number; id: number; address: string }) => {
      await checkNode(manager, node);
      if (!valueOf(await clusterOf(manager).closeClient(node, client)))
        throw notFound("This client is no longer connected.");
    },
    run: (node, client: { id: number; address: string }) => watch(node, (each) => each.closeClient(client)),
  }),
  hotKeys: operation({
    right: "operate",
    routes: [
      route("GET /hot-keys", "The Redis keys that commands use most. The call watches for two seconds", {
        takes: OF_NODE,
        reply: HOT_KEYS,
      }),
    ],
    manage: onNodes("hotKeys"),
    run: (node) => watch(node, (each) => each.hotKeys()),
  }),
  largestKeys: operation({
    right: "operate",
    routes: [
      route(
        "GET /largest-keys",
        "The largest Redis keys that a search has found so far. The search goes on while this call is repeated",
        { fixed: { restarts: false }, reply: LARGEST_KEYS },
      ),
      route("POST /largest-keys/search", "Begin the search for the largest Redis keys again", {
        name: "searchLargestKeys",
        fixed: { restarts: true },
        reply: LARGEST_KEYS,
      }),
    ],
    manage: onNodes("largestKeys"),
    run: (node, request: { restarts: boolean }) => watch(node, (each) => each.largestKeys(request)),
  }),
};

function onNodes<Name extends ActivityName>(name: Name) {
  return async (manager: Manager, { node, ...input }: Partial<ValuesIn<typeof OF_NODE>>) => {
    await checkNode(manager, node);
    return clusterOf(manager).onNodes(name, input, node);
  };
}

async function watch<T>(
  node: AdministeredNode,
  ask: (activity: NodeActivity) => T,
): Promise<Answer<Awaited<T>>> {
  const activity = await node.activity();
  if (activity === undefined) return refused("UNIMPLEMENTED", "This node does not watch its clients.");
  return { value: await ask(activity) };
}
