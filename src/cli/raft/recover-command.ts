// `basalt recover`: shows what the survivors of a lost majority have, and lets them serve again.
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError, SeededRandom, machineOf } from "../../base/primitives/index";
import { RecoveryRun, lossOf, nodeOfCopy, planRecovery, refusedRecovery } from "../../cluster/control/index";
import type { Archived, AskNode, RecoveryPlan, ShardState } from "../../cluster/control/index";
import { recoverOptions } from "../../base/config/index";
import type { ValuesOf } from "../../base/config/index";
import { EntranceClient } from "../../tools/admin-client/index";
import { epilogueOf, subcommand } from "../subcommand";
import type { Invocation } from "../subcommand";
import { listText, tableText } from "../../tools/terminal/index";

type Call = Invocation<ValuesOf<typeof recoverOptions>>;

const SURVEY_MS = 10_000;
const CHANGE_MS = 30_000;
const NAMED = 32;
const WORD = "recover";
const EMPTY = "--accept-empty-shards";

export const RECOVER = subcommand({
  usage: "[OPTIONS]",
  description: `Brings back the shards whose majority is lost for good. Start every node that still has its data, and give the address of one.
The command shows what each shard keeps and may lose, and asks before it changes anything. It can be interrupted and repeated.
The nodes that do not answer can never return with their data.`,
  epilogue: epilogueOf("clusterSecret", ", or was not confirmed"),
  options: recoverOptions,
  switches: {
    "--dry-run": "only show the plan",
    "--yes": "do not ask",
    [EMPTY]: "let shards of which no copy is left begin again without keys",
  },
  async run(call) {
    const admin = new EntranceClient(call.options);
    const ask: AskNode = (address, name, request) =>
      admin.call(address, name, request, name === "surveyNode" ? SURVEY_MS : CHANGE_MS);
    try {
      await recover(call, ask, (await admin.entrance()).address);
    } finally {
      admin.close();
    }
  },
});

async function recover(call: Call, ask: AskNode, entrance: string): Promise<void> {
  const { print, switches } = call;
  const plan = await planRecovery(ask, entrance);
  checkNamedNodes(plan, call.options.lost);
  if (!plan.isNeeded) return print(needlessText(plan));
  const informed = plan.survivors.find(({ node }) => node === nodeOfCopy(plan.shards[0]!.kept!))!;
  print(planText(plan, await ask(informed.address, "surveyArchive", {})));
  if (switches.has("--dry-run")) return print("This was a dry run. Nothing was changed.\n");
  const empty = shardsWith(plan, "empty");
  if (empty.length > 0 && !switches.has(EMPTY))
    throw refusedRecovery(
      `No copy is left of ${listText(empty, NAMED, "shard")}. Start a node that has one, or restore a backup into a new cluster. To go on without these keys, add ${EMPTY}.`,
    );
  const confirmed = switches.has("--yes")
    ? plan
    : await confirm(call, plan, () => planRecovery(ask, entrance));
  const random = new SeededRandom(randomInt(2 ** 47));
  await new RecoveryRun(confirmed, {
    ask,
    random,
    sleep,
    clock: { monotonicMs: () => performance.now() },
  }).run();
  print(`Every shard serves again. The lost nodes are leaving, and the shards rebuild their copies. See: basalt nodes health
To replace a lost node, start it with an empty data directory and --join.\n`);
}

/** A node may return while the operator thinks. */
async function confirm(
  call: Call,
  plan: RecoveryPlan,
  planAgain: () => Promise<RecoveryPlan>,
): Promise<RecoveryPlan> {
  call.print(`To go on, type "${WORD}": `);
  const answer = await call.readLine?.();
  if (answer?.trim() !== WORD)
    throw refusedRecovery("The recovery was not confirmed. A script can give --yes.");
  const current = await planAgain();
  const isCovered =
    current.lost.every(({ node }) => plan.lost.some((each) => each.node === node)) &&
    current.survivors.length === plan.survivors.length &&
    shardsWith(current, "empty").every((shard) => shardsWith(plan, "empty").includes(shard));
  if (!isCovered) throw refusedRecovery("Other nodes answer than before. Run the command again.");
  return current;
}

function checkNamedNodes({ survivors, lost }: RecoveryPlan, text: string | undefined): void {
  if (text === undefined) return;
  if (!/^[1-9]\d{0,15}(,[1-9]\d{0,15})*$/.test(text))
    throw new BasaltError("BAD_OPTION", "--lost takes the ids of nodes, such as 2,3.");
  const named = text.split(",").map(Number);
  const alive = survivors.find(({ node }) => named.includes(node));
  if (alive !== undefined)
    throw refusedRecovery(`Node ${alive.node} is not lost: it answers at ${alive.address}.`);
  // A server is lost with all its cores.
  const further = lost.find(({ node }) => !named.includes(node) && !named.includes(machineOf(node)));
  if (further !== undefined)
    throw refusedRecovery(`Node ${further.node} does not answer either. Start it, or add it to --lost.`);
}

function shardsWith({ shards }: RecoveryPlan, fate: ShardState["fate"]): number[] {
  return shards.filter((each) => each.fate === fate).map(({ place }) => place.shard);
}

function nodesText(nodes: readonly { readonly node: number }[]): string {
  return nodes.length === 0
    ? "none"
    : listText(
        nodes.map(({ node }) => node),
        Infinity,
        "node",
      );
}

function needlessText({ lost }: RecoveryPlan): string {
  const state = "Every shard has a majority, so no recovery is needed. Nothing was changed.\n";
  if (lost.length === 0) return state;
  return `${state}No answer from ${nodesText(lost)}. If a node is gone for good, run: basalt raft remove ID\n`;
}

function planText(plan: RecoveryPlan, archived: Archived): string {
  const { survivors, lost, shards } = plan;
  const rows = shards.map((state) => {
    const { place, copies, kept, fate } = state;
    const keeps =
      fate === "rewound"
        ? [`the copy on node ${nodeOfCopy(kept!)}`, momentText(kept!.lastMs)]
        : [fate === "whole" ? "its majority" : "nothing", "-"];
    return [place.shard, copies.map(nodeOfCopy).join(", ") || "-", ...keeps, lossOf(plan, state)];
  });
  const paragraphs = [
    `Survivors: ${nodesText(survivors)}. Lost: ${nodesText(lost)}.`,
    tableText(["shard", "copies on", "keeps", "last change", "may lose"], rows).trimEnd(),
    survivors.some(({ isUnfinished }) => isUnfinished) &&
      "An earlier recovery is not finished. This one completes it.",
    shards.length > 1 &&
      "The shards may end at different times. A transaction, or a command such as MSET, can then remain in one shard and be missing\nin another. Keys that have just moved to another shard can be lost, and unfinished resharding jobs will fail.",
    shards[0]!.fate === "rewound" &&
      "Shard 1 also has the users, settings and feeds, and the lists of tables and indexes. Their later changes are lost in all shards.",
    archiveText(archived, plan),
    shards[0]!.fate === "rewound" &&
      "If the lost nodes were replaced while the survivors were down, their cluster may still serve, and a recovery would make a second one.\nReplace the survivors instead (docs/cluster.md).",
    "The lost nodes can never return with their data. Make sure that they are off: together, they could serve clients of their own.",
  ];
  return `${paragraphs.filter((each) => each !== false).join("\n\n")}\n\n`;
}

function archiveText({ target, newestMs, problem, hasSuccessor }: Archived, plan: RecoveryPlan): string {
  if (target === "") return "The cluster has no archive.";
  if (hasSuccessor)
    return "A STANDBY HAS TAKEN THIS CLUSTER'S PLACE. After the recovery, this cluster serves old data and refuses writes. Use that standby instead.";
  if (newestMs === 0) return `The archive in ${target} offers no moment. ${problem}`.trimEnd();
  const oldestMs = Math.min(
    ...plan.shards.map(({ fate, kept }) => (fate === "whole" ? Infinity : (kept?.lastMs ?? 0))),
  );
  const more =
    newestMs > oldestMs
      ? "That is later than the last change of a kept copy, so the archive may have writes that a recovery loses.\nA standby has them, too: promote it instead, or it goes back with this cluster. "
      : "";
  return `The archive's newest whole moment is ${momentText(newestMs)}. It has no half transactions.\n${more}To begin a new cluster there instead, run:
  basalt restore ${target} --at ${new Date(newestMs).toISOString()}`;
}

function momentText(atMs: number): string {
  return new Date(atMs).toISOString().replace("T", " ");
}
