// Faults of one machine: of its process, its disk and its clock, and the end of its leaderships.
import { STALLS } from "../nodes/storage-threads";
import { atMoment, ledGroups, separationMs } from "./fault";
import type { Fault, Strike, Target } from "./fault";
import { cutOneWay } from "./network-faults";

const YEAR_MS = 365 * 86_400_000;
/** Longer than a node remembers the clock of another. */
const BETWEEN_LEAPS_MS = 3000;
const FOUNDING_ENTRIES = 20;

function end(strike: Strike, kind: "kill" | "powerLoss" | "stop", node = strike.node): void {
  const { random, note, isLasting } = strike;
  if (node.process === undefined) return;
  note(node === strike.node ? kind : `${kind} of n${node.nodeId}, too`);
  if (kind === "stop") node.stop();
  else node.crash(kind);
  if (!isLasting)
    strike.restartLater(node, random.chance(0.6) ? random.between(5, 400) : random.between(400, 3000));
}

function killWithinTurn(strike: Strike): void {
  strike.life.endTurn(strike.random.below(3));
  end(strike, "kill");
}

/** A leader is often suspended just after it has asked the other nodes. It finds their answers when it continues. */
function pause(strike: Strike): void {
  const { node, life, network, random, spell } = strike;
  const isAtOnce = ledGroups(node).length === 0 || random.chance(0.4);
  const suspend = (): void => {
    life.stop();
    spell("stopped", () => life.continue(), separationMs(random));
  };
  atMoment(strike, () => isAtOnce || network.hasJustAsked(node.nodeId, 0.5), suspend);
}

/** One of the threads is slow, so the others overtake it. */
function slowDisk({ node: { pace }, random, spell, isLasting }: Strike): void {
  pace.slow = isLasting ? "sync" : random.pick(["sync", "sync", "apply", "apply", "load"]);
  pace.slowMs = random.pick([30, 200, 1000]);
  spell(`each ${pace.slow} takes up to ${pace.slowMs} ms more`, () => Object.assign(pace, { slowMs: 0 }));
}

/** Most stalls last until the node has noticed them. Some end in a power loss, which takes all that was not synced. */
function stallDisk(strike: Strike): void {
  const { node, random, spell, later } = strike;
  const [name, stuck] = random.pick(Object.entries(STALLS));
  const ms = random.chance(0.3) ? random.between(50, 3000) : random.between(3000, 6000);
  node.pace.stuck = stuck;
  spell(`${name} stuck`, () => Object.assign(node.pace, { stuck: [] }), ms);
  if (random.chance(0.3)) later(ms, () => end(strike, "powerLoss"));
}

function failDisk({ node: { disk }, random, spell }: Strike): void {
  const operation = random.pick(["logWrite", "logSync", "dataWrite", "dataFlush"] as const);
  disk.failing.add(operation);
  spell(`disk fails at ${operation}`, () => disk.failing.clear(), 10_000);
}

/** Either a small jump, around the times at which keys expire, or a large one. */
function jumpClock({ node: { clock }, random, note, later }: Strike): void {
  if (random.chance(0.5)) clock.offsetMs += random.between(-80, 80);
  else clock.offsetMs = random.between(-1500, 1500);
  note(`clock off by ${clock.offsetMs} ms`);
  later(random.between(1000, 15_000), () => Object.assign(clock, { offsetMs: random.between(-100, 100) }));
}

/** One machine at a time is wrong by a year. It may restart meanwhile. */
function leapClock({ node: { clock, process }, nodes, agenda, random, spell }: Strike): boolean {
  if (nodes.some((each) => agenda.nowMs < each.clock.leapEndMs + BETWEEN_LEAPS_MS)) return false;
  // Of two clocks that disagree, a new cluster takes the earlier one, because no log tells it better.
  const isBehind =
    process!.assembled.shards.first.raft.status.appliedIndex > FOUNDING_ENTRIES && random.chance(0.3);
  Object.assign(clock, { leapMs: isBehind ? -YEAR_MS : YEAR_MS, leapEndMs: Infinity });
  const correct = (): unknown => Object.assign(clock, { leapMs: 0, leapEndMs: agenda.nowMs });
  spell(`clock a year ${clock.leapMs > 0 ? "ahead" : "behind"}`, correct, random.pick([100, 1000, 8000]));
  return true;
}

/** A new era must change nothing while the time is right. */
function resetTime({ node, life, note }: Strike): void {
  const { groups, times } = node.process!.assembled.shards;
  life.post(0, () => {
    if (!groups.all[0]!.evaluator.available) return;
    note("begins an era");
    void times.reset();
  });
}

/** The old leader may hear nothing once it has asked the other node to campaign. Or leadership returns to its waiting clients. */
function handOver(strike: Strike): void {
  const { node, nodes, life, others, random, note, later } = strike;
  const to = random.pick(others);
  const ledBy = (from: Target, id: number) => ledGroups(from).find((each) => each.id === id);
  const handBack = (id: number, from: Target): unknown =>
    from.process?.life.post(0, () => ledBy(from, id)?.transferLeadership(node.nodeId));
  const begin = (id: number): void => {
    const group = ledBy(node, id);
    if (group?.transferLeadership(to) !== true) return;
    note(`hands group ${group.id} over to n${to}`);
    const hasAsked = (): boolean => group["leadership"]["handover"]?.stage === "asked";
    if (random.chance(0.25)) atMoment(strike, hasAsked, () => cutOneWay(strike, "in"));
    else if (random.chance(0.5)) later(random.between(100, 900), () => handBack(group.id, nodes[to - 1]!));
  };
  life.post(0, () => {
    const id = random.shuffle(ledGroups(node))[0]?.id ?? 0;
    node.process?.assembled.cluster?.view.preload(id, to, () => begin(id), 100);
  });
}

/** As after a handover that has failed. Unlike a handover, it does not wait for the batches that are in flight. */
function renewTerm({ node, life, random, note }: Strike): void {
  life.post(0, () => {
    const [group] = random.shuffle(ledGroups(node));
    if (group !== undefined) note(`renews its term in group ${group.id}`);
    group?.renewTerm();
  });
}

export const MACHINE_FAULTS: readonly Fault[] = [
  ["kill", [4, 3, 0], (strike) => end(strike, "kill")],
  ["power loss", [5, 5, 3], (strike) => end(strike, "powerLoss")],
  [
    "power loss of all",
    [1, 1, 0],
    (strike) => strike.nodes.forEach((node) => end(strike, "powerLoss", node)),
  ],
  ["kill within a turn", [2, 1, 0], killWithinTurn],
  ["stop", [2, 1, 0], (strike) => strike.node.disk.failing.size === 0 && end(strike, "stop")],
  ["pause", [8, 4, 1], pause],
  ["slow disk", [6, 4, 1], slowDisk],
  ["stuck disk", [4, 1, 3], stallDisk],
  ["failing disk", [2, 2, 0], failDisk],
  ["clock jump", [4, 1, 0], jumpClock],
  ["clock leap", [5, 0, 1], leapClock, "outvotesOneClock"],
  ["reset of the time", [8, 1, 0], resetTime, "resetsTime"],
  ["handover", [12, 4, 0], handOver],
  ["new term", [5, 5, 0], renewTerm],
];
