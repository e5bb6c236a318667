// `basalt raft`: shows and changes the members of a running cluster, through the gRPC port of any node.
import { BasaltError, RaftState } from "../../base/index";
import { clientOptions } from "../../config/index";
import { JSON_SWITCH, runClusterCommand, usageError } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { checkReplicas } from "./raft-check";
import type { Comparison } from "./raft-check";
import { clusterStatus } from "./cluster-status";
import { RaftClusterClient } from "./raft-cluster";
import type { RaftGroupClient } from "./raft-group";
import { leaderIn, statusText } from "./raft-status";

const ACTIONS: Readonly<Record<string, Action<RaftClusterClient>>> = {
  status: {
    arguments: [],
    meaning: "show the nodes; with --group, how far each has applied the group's log",
    async run(cluster, _given, print) {
      const placement = await cluster.placement();
      const groups = cluster.groups(placement);
      if (groups.length > 1) {
        const nodes = await cluster.nodes();
        const { text, isWell } = clusterStatus(nodes, placement);
        print(cluster.wantsJson ? jsonOf({ isWell, nodes }) : text);
        return isWell;
      }
      const [group] = groups as [RaftGroupClient];
      const members = await group.members();
      const isWell = leaderIn(members) !== undefined;
      print(cluster.wantsJson ? jsonOf({ isWell, group: group.id, members }) : statusText(group.id, members));
      return isWell;
    },
  },
  add: {
    arguments: ["ID", "HOST:PORT", "[learner]"],
    meaning: "add a node; it votes when it has caught up, unless it is to stay a learner",
    async run({ membership }, [id = "", address = "", role], print) {
      if (role !== undefined && role !== "learner")
        throw usageError("raft add ID HOST:PORT [learner]", `\`${role}\` is not \`learner\``);
      await membership.change(role === undefined ? "addVoter" : "addLearner", { id, address });
      print(`Node ${id} is now a ${role ?? "voter"}.\n`);
      return true;
    },
  },
  promote: {
    arguments: ["ID"],
    meaning: "give a learner a vote",
    async run({ membership }, [id = ""], print) {
      await membership.change("promoteLearner", { id });
      print(`Node ${id} is now a voter.\n`);
      return true;
    },
  },
  remove: {
    arguments: ["ID"],
    meaning: "remove a node; if it leads, another node takes over first",
    async run({ membership }, [id = ""], print) {
      await handOverFrom(id, membership, print);
      await membership.change("removeServer", { id });
      print(`Node ${id} is no longer a member.\n`);
      return true;
    },
  },
  transfer: {
    arguments: ["[ID]"],
    meaning: "let another voter lead, or the given one",
    run: (cluster, [targetId = ""], print) => transferAll(cluster, targetId, print),
  },
  check: {
    arguments: [],
    meaning: "compare the data of all members, while clients go on",
    async run(cluster, _given, print) {
      const placement = await cluster.placement();
      const groups = cluster.groups(placement);
      const say = cluster.wantsJson ? (): void => undefined : print;
      const results: (Comparison & { readonly group: number })[] = [];
      for (const group of groups) {
        if (groups.length > 1) say(`Group ${group.id}\n`);
        const wanted = placement.shards.find(({ shard }) => shard === group.id)?.voters ?? [];
        results.push({ group: group.id, ...(await checkReplicas(group, wanted, say)) });
      }
      const areSame = results.every((result) => result.areSame);
      if (cluster.wantsJson) print(jsonOf({ areSame, groups: results }));
      return areSame;
    },
  },
};

/** Runs `basalt raft WORDS` and returns the exit code. */
export function runRaft(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "raft",
      options: clientOptions,
      switches: { "--json": `with status and check: ${JSON_SWITCH["--json"]}` },
      actions: ACTIONS,
      introduction:
        "Shows and changes the members of a running cluster. Any node will do: it knows the leaders.\nA change concerns all groups. If it was interrupted, repeat it.",
      failures: ", if `status` found no leader,\nor if `check` could not show that all replicas are the same",
      target: (client, { address, group }, switches) => {
        const wantsJson = switches.has("--json");
        if (wantsJson && !words.includes("status") && !words.includes("check"))
          throw new BasaltError("BAD_OPTION", "--json belongs to `raft status` and `raft check`.");
        return new RaftClusterClient(client, address, group, wantsJson);
      },
    },
    words,
    line,
  );
}

/** A node that does not answer has the reason in place of its answer. */
function jsonOf(value: object): string {
  const withReasons = (_key: string, part: unknown): unknown =>
    part instanceof BasaltError ? { error: part.message } : part;
  return `${JSON.stringify(value, withReasons, 2)}\n`;
}

async function handOverFrom(
  id: string,
  group: RaftGroupClient,
  print: (text: string) => void,
): Promise<void> {
  const { leaderId, state } = await group.statusAt(await group.leader());
  if (leaderId !== id || state !== RaftState.leader) return;
  await group.change("transferLeadership", {});
  print(`${await leaderSentence(group)}\n`);
}

/** Prints one line in total, and one for each group whose leadership could not be transferred. */
async function transferAll(
  cluster: RaftClusterClient,
  targetId: string,
  print: (text: string) => void,
): Promise<boolean> {
  const placement = await cluster.placement();
  const groups = cluster.groups(placement);
  const [only] = groups;
  if (only !== undefined && groups.length === 1) {
    await only.change("transferLeadership", { targetId });
    print(`${await leaderSentence(only)}\n`);
    return true;
  }
  let moved = 0;
  // A node can only lead the groups of which it has a replica.
  const absent = placement.shards.filter(
    ({ isEverywhere, voters }) => !isEverywhere && targetId !== "" && !voters.includes(Number(targetId)),
  );
  const possible = groups.filter(({ id }) => !absent.some(({ shard }) => shard === id));
  for (const group of possible) {
    try {
      await group.change("transferLeadership", { targetId });
      moved++;
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      print(`Group ${group.id}: ${error.message}\n`);
    }
  }
  const leader = targetId === "" ? "Another node" : `Node ${targetId}`;
  print(`${leader} leads ${moved} of ${groups.length} groups now. The nodes will balance them again.\n`);
  return moved === possible.length;
}

async function leaderSentence(group: RaftGroupClient): Promise<string> {
  const { leaderId } = await group.statusAt(await group.leader());
  return `Node ${leaderId} leads now.`;
}
