// `basalt raft`: shows and changes the members of a running cluster, through any node.
import { BasaltError, RaftState } from "../../base/primitives/index";
import { badOption, clientOptions } from "../../base/config/index";
import type { PlacementMessage } from "../../cluster/control/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { unchangedText } from "../../tools/terminal/index";
import { clusterStatus } from "./cluster-status";
import { checkReplicas, reasonOf } from "../../tools/admin-client/index";
import type { Comparison, RaftGroupClient } from "../../tools/admin-client/index";
import { leaderIn, statusText } from "./raft-status";

/** With several shards, `status` waits this long before it shows a node as silent. */
const LIST_TIMEOUT_MS = 5000;

export const RAFT = clusterCommand({
  description:
    "Shows and changes the members of a running cluster. Any node will do: it knows the leaders.\nA change concerns all shards. If it was interrupted, repeat it.",
  failures: ", if `status` found no leader,\nor if `check` could not show that all replicas are the same",
  options: clientOptions,
  switches: { "--json": `with status and check: ${JSON_SWITCH["--json"]}` },
  check({ wantsJson, call: { action } }) {
    if (wantsJson && action !== "status" && action !== "check")
      throw badOption("--json belongs to `raft status` and `raft check`.");
  },
  actions: {
    status: {
      meaning: "show the nodes; with --shard, how far each has applied that shard's log",
      run: showStatus,
    },
    "add ID HOST:PORT [learner]": {
      meaning: "add a node; it votes when it has caught up, unless it is to stay a learner",
      async run(cluster, id, address, role?: string) {
        if (role !== undefined && role !== "learner")
          throw cluster.call.misuse(`\`${role}\` is not \`learner\``);
        const group = membership(cluster);
        const before = (await group.configuration(await group.leader())).find((member) => member.id === id);
        if (role !== undefined && before?.suffrage === "voter") {
          const sentence = `Node ${id} is a voter, and cannot become a learner. Remove it first. Nothing was changed.`;
          throw new BasaltError("FAILED_PRECONDITION", sentence);
        }
        await group.change(role === undefined ? "addVoter" : "addLearner", { id, address });
        const suffrage = role ?? "voter";
        const isSame = before?.suffrage === suffrage && before.address === address;
        cluster.say(
          isSame ? unchangedText(`Node ${id} is a ${suffrage}`) : `Node ${id} is now a ${suffrage}.\n`,
        );
      },
    },
    "promote ID": {
      meaning: "give a learner a vote",
      async run(cluster, id) {
        await membership(cluster).change("promoteLearner", { id });
        cluster.say(`Node ${id} is now a voter.\n`);
      },
    },
    "remove ID": {
      meaning: "remove a node; if it leads, another node takes over first",
      async run(cluster, id) {
        const group = membership(cluster);
        const { leaderId, state } = await group.statusAt(await group.leader());
        if (leaderId === id && state === RaftState.leader) cluster.say(await transfer(group, ""));
        await group.change("removeServer", { id });
        cluster.say(`Node ${id} is no longer a member.\n`);
      },
    },
    "transfer [ID]": { meaning: "let another voter lead, or the given one", run: transferAll },
    check: { meaning: "compare the data of all members, while clients go on", run: checkAll },
  },
});

/** Changes of the members go to group 1. All others follow. */
function membership(cluster: ClusterClient): RaftGroupClient {
  return cluster.group(namedShard(cluster));
}

function namedShard({ call: { options } }: ClusterClient): number | undefined {
  const { shard, group = shard } = options;
  if (shard !== undefined && shard !== group) throw badOption("--shard and --group name different shards.");
  return group;
}

/** All groups, or the one that --shard names. Each is reached through a node that has a replica of it. */
function groupsOf(cluster: ClusterClient, { shards }: PlacementMessage): readonly RaftGroupClient[] {
  const named = namedShard(cluster);
  const chosen = shards.filter(({ shard }) => shard === (named ?? shard));
  if (chosen.length === 0 && named !== undefined) return [cluster.group(named)];
  return chosen.map(({ shard, address }) => cluster.group(shard, address || cluster.address));
}

async function showStatus(cluster: ClusterClient): Promise<boolean> {
  const placement = await cluster.placement();
  const groups = groupsOf(cluster, placement);
  if (groups.length > 1) {
    const replicasAt = async (address: string) =>
      (await cluster.admin.call(address, "listReplicas", {}, LIST_TIMEOUT_MS)).replicas;
    const nodes = (await cluster.group().askAll(replicasAt)).map(([member, replicas]) => ({
      member,
      replicas,
    }));
    const { text, isWell } = clusterStatus(nodes, placement);
    cluster.show({ isWell, nodes }, text);
    return isWell;
  }
  const [group] = groups as [RaftGroupClient];
  const members = await group.members();
  const isWell = leaderIn(members) !== undefined;
  cluster.show({ isWell, group: group.id, members }, statusText(group.id, members));
  return isWell;
}

async function checkAll(cluster: ClusterClient): Promise<boolean> {
  const placement = await cluster.placement();
  const groups = groupsOf(cluster, placement);
  const results: (Comparison & { readonly group: number })[] = [];
  const silent = new Map<string, BasaltError>();
  for (const group of groups) {
    if (groups.length > 1) cluster.say(`Shard ${group.id}\n`);
    const wanted = placement.shards.find(({ shard }) => shard === group.id)?.voters ?? [];
    results.push({ group: group.id, ...(await checkReplicas(group, wanted, cluster.say, silent)) });
  }
  const areSame = results.every((result) => result.areSame);
  cluster.show({ areSame, groups: results }, "");
  return areSame;
}

/** Returns a line that names the new leader. */
async function transfer(group: RaftGroupClient, targetId: string): Promise<string> {
  const leaderOf = async (): Promise<string> => (await group.statusAt(await group.leader())).leaderId;
  if (targetId !== "" && targetId === (await leaderOf())) return unchangedText(`Node ${targetId} leads`);
  await group.change("transferLeadership", { targetId });
  return `Node ${await leaderOf()} leads now.\n`;
}

/** Prints one line in total, and one for each group whose leadership could not be transferred. */
async function transferAll(cluster: ClusterClient, targetId = ""): Promise<boolean | void> {
  if (!/^\d*$/.test(targetId)) throw cluster.call.misuse(`\`${targetId}\` is not the id of a node`);
  const placement = await cluster.placement();
  const groups = groupsOf(cluster, placement);
  if (groups.length === 1) return cluster.say(await transfer(groups[0]!, targetId));
  let moved = 0;
  // A node can only lead the groups of which it has a replica.
  const absent = placement.shards.filter(
    ({ isEverywhere, voters }) => !isEverywhere && targetId !== "" && !voters.includes(Number(targetId)),
  );
  const possible = groups.filter(({ id }) => !absent.some(({ shard }) => shard === id));
  if (possible.length === 0)
    throw new BasaltError(
      "FAILED_PRECONDITION",
      `Node ${targetId} has no voting copy of any shard. Nothing was changed.`,
    );
  const ledBefore = placement.shards.filter(({ leader }) => String(leader) === targetId).length;
  for (const group of possible) {
    const answer = await group.change("transferLeadership", { targetId }).catch(reasonOf);
    if (answer instanceof BasaltError) cluster.say(`Shard ${group.id}: ${answer.message}\n`);
    else moved++;
  }
  const leader = targetId === "" ? "Another node" : `Node ${targetId}`;
  const state = `${leader} leads ${moved} of ${groups.length} shards`;
  if (moved === 0) cluster.say("No leader has changed.\n");
  else
    cluster.say(
      moved === ledBefore ? unchangedText(state) : `${state} now. The nodes will balance them again.\n`,
    );
  return moved === possible.length;
}
