// `basalt raft`: shows and changes the members of a running cluster, through the gRPC port of any node.
import { BasaltError } from "../base/index";
import { clientOptions } from "../config/index";
import { RaftState } from "../peers/index";
import { runClusterCommand, usageError } from "./cluster-command";
import type { Action, ClusterCommandLine } from "./cluster-command";
import { checkReplicas } from "./raft-check";
import { clusterStatus } from "./cluster-status";
import { RaftClusterClient } from "./raft-cluster";
import type { RaftGroupClient } from "./raft-group";
import { leaderIn, statusText } from "./raft-status";

const ACTIONS: Readonly<Record<string, Action<RaftClusterClient>>> = {
  status: {
    arguments: [],
    meaning: "show the nodes; with --group, how far each has applied the group's log",
    async run(cluster, _given, print) {
      const groups = await cluster.groups();
      if (groups.length > 1) {
        const { text, isWell } = clusterStatus(await cluster.nodes());
        print(text);
        return isWell;
      }
      const [group] = groups as [RaftGroupClient];
      const members = await group.members();
      print(statusText(group.id, members));
      return leaderIn(members) !== undefined;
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
      const groups = await cluster.groups();
      let areSame = true;
      for (const group of groups) {
        if (groups.length > 1) print(`Group ${group.id}\n`);
        areSame = (await checkReplicas(group, print)) && areSame;
      }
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
      actions: ACTIONS,
      introduction:
        "Shows and changes the members of a running cluster. Any node will do: it knows the leaders.\nA change concerns all groups. If it was interrupted, repeat it.",
      failures: ", if `status` found no leader,\nor if `check` could not show that all replicas are the same",
      target: (client, { address, group }) => new RaftClusterClient(client, address, group),
    },
    words,
    line,
  );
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
  const groups = await cluster.groups();
  const [only] = groups;
  if (only !== undefined && groups.length === 1) {
    await only.change("transferLeadership", { targetId });
    print(`${await leaderSentence(only)}\n`);
    return true;
  }
  let moved = 0;
  for (const group of groups) {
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
  return moved === groups.length;
}

async function leaderSentence(group: RaftGroupClient): Promise<string> {
  const { leaderId } = await group.statusAt(await group.leader());
  return `Node ${leaderId} leads now.`;
}
