// The health of the cluster and of its shards, as the manager shows it.
import { problemsOf, worstOf } from "../../health/problems";
import { ID, TIME, flag, integer, list, named } from "../manager/forms";
import { number, object, oneOf, optional, shown, text } from "../manager/forms";
import type { ValueIn } from "../manager/forms";
import type { ClusterState } from "../manager/manager";
import { endpointsOf, lagSecondsOf, leaderOf, membersOf, upNodesOf } from "./members";

export const HEALTH = oneOf(["healthy", "degraded", "unhealthy"], { title: "Health" });

const SHARD_HEALTH = named("ShardHealth", {
  shardId: ID,
  status: HEALTH,
  reason: text(),
  replicationLag: number({ description: "Of the slowest copy, in seconds." }),
  lastCheck: TIME,
  primaryUp: flag(),
  replicasUp: list(text()),
  replicasDown: list(text()),
});

export const CLUSTER_HEALTH = shown(
  named("ClusterHealth", {
    status: HEALTH,
    summary: text({ description: "One sentence." }),
    problems: optional(
      list(object({ status: HEALTH, text: text(), nextStep: text() }), {
        description: "Nodes of earlier releases leave this out.",
      }),
    ),
    node: ID,
    nodesUp: integer(),
    nodesDown: integer(),
    shards: list(SHARD_HEALTH),
  }),
  (state: ClusterState) => {
    const { shards, nodes } = state.picture;
    const problems = problemsOf(state.picture);
    const allIsWell = `all is well: ${counted(shards, "shard")} on ${counted(nodes, "node")}`;
    const up = upNodesOf(state);
    return {
      status: worstOf(problems),
      summary: sentence(problems.map((each) => each.text).join("; ") || allIsWell),
      problems: problems.map((each) => ({ ...each, status: each.state, text: sentence(each.text) })),
      node: state.self,
      nodesUp: up.size,
      nodesDown: nodes.length - up.size,
      shards: shardsOf(state, up),
    };
  },
);

function shardsOf(state: ClusterState, up: ReadonlySet<number>): ValueIn<typeof SHARD_HEALTH>[] {
  const { picture, nowMs } = state;
  const endpoint = endpointsOf(state);
  const silences = new Map(picture.nodes.map(({ node, silentMs }) => [node, silentMs]));
  return picture.shards.map((pictured) => {
    const leader = leaderOf(state, pictured.shard);
    const members = membersOf(state, pictured, up);
    const others = (isUp: boolean): string[] =>
      members.filter((each) => each.up === isUp && each.node !== leader).map(({ node }) => endpoint(node));
    return {
      shardId: pictured.shard,
      status: pictured.shownHealth.state,
      reason: pictured.shownHealth.reason,
      replicationLag: lagSecondsOf(members),
      lastCheck: nowMs - (silences.get(leader) ?? 0),
      primaryUp: leader !== 0,
      replicasUp: others(true),
      replicasDown: others(false),
    };
  });
}

function sentence(words: string): string {
  return `${words[0]!.toUpperCase()}${words.slice(1)}.`;
}

function counted({ length }: readonly unknown[], noun: string): string {
  return `${length} ${noun}${length === 1 ? "" : "s"}`;
}
