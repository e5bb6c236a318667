// A model of how a slot changes its owner (README.md). Groups 0 and 1 pass one slot back and forth, and the catalog plans the moves.
//
// A message stays in the network for ever, so it may arrive late, often or never. This covers the messages of a driver that has died.
// Clients may have any route, so both groups may be asked at any time. The slot's data is one number: how many writes it has had.
// One chunk copies it. `stream.ts` has the real copy and the fence.
import type { Model, Step } from "../explore";

export const HANDOVER_RULES = {
  /** The source stops reading when it evaluates Release, not when it applies it. */
  readsStopAtEvaluation: true,
  /** Begin and chunks leave only when their attempt is committed in the source. */
  beginAwaitsCommit: true,
  /** Own leaves only when Release is committed. */
  ownAwaitsCommit: true,
  /** Discard leaves only when Abort is committed. */
  discardAwaitsCommit: true,
  /** The target reports only a committed position. */
  positionAwaitsCommit: true,
  /** The target confirms Own and Discard only after their commit. */
  confirmationAwaitsCommit: true,
  /** The source ignores a plan unless its move is above all that the group has seen. */
  sourceRemembersMove: true,
  /** The target ignores the Begin of a move that has ended there. */
  targetRemembersMove: true,
  /** Within a move, only the Begin of a higher attempt wipes the target. */
  attemptsRise: true,
  /** The target accepts a chunk only while it receives the chunk's attempt. */
  chunkNamesAttempt: true,
  /** A reported position counts only for its own attempt. */
  positionNamesAttempt: true,
  /** Own takes effect only while the target receives that move. */
  ownNamesMove: true,
  /** Discard wipes only the rows of its own move. */
  discardNamesMove: true,
  /** The target logs Discard even if it has not seen the move's Begin. */
  discardIsLogged: true,
  /** The catalog cannot cancel a move. It can only ask the source. */
  sourceDecidesCancel: true,
  /** Switch takes effect only while its move is running in the catalog. */
  switchNamesMove: true,
  /** The catalog ends a move only after the target's confirmation. */
  endAwaitsTarget: true,
  /** The catalog says that a move has ended even when it has planned a later one. */
  catalogRemembersEnd: true,
};
export type HandoverRules = typeof HANDOVER_RULES;

export interface HandoverBounds {
  readonly moves: number;
  readonly attempts: number;
  readonly writes: number;
  /** Entries that a group may have evaluated and not committed. */
  readonly uncommitted: number;
}

/** A group after an entry of its log: its ownership row and its data. */
interface Entry {
  readonly owns: boolean;
  readonly phase: "idle" | "sending" | "released" | "aborted" | "receiving";
  /** The highest move that the group has seen, in either role. */
  readonly move: number;
  readonly attempt: number;
  readonly value: number;
}

const NO_ROWS = -1;

interface Group {
  /** The last committed entry, followed by those that are not committed. */
  readonly log: readonly Entry[];
  /** Whether reads still go on after Release. Only without `readsStopAtEvaluation`. */
  readonly appliesLate: boolean;
}

interface Catalog {
  readonly route: number;
  /** The source of each move, from move 1 on. */
  readonly sources: readonly number[];
  readonly isRunning: boolean;
}

type Kind = "plan" | "begin" | "chunk" | "position" | "own" | "discard" | "confirmation" | "ended";
type Message = readonly [kind: Kind, move: number, attempt?: number, value?: number];

export interface HandoverState {
  readonly groups: readonly Group[];
  readonly catalog: Catalog;
  /** Every message that was ever sent, in sorted order. */
  readonly network: readonly Message[];
  readonly acknowledged: number;
}

type Steps = Step<HandoverState>[];

/** What the steps from one state need to know. */
interface Context {
  readonly state: HandoverState;
  readonly bounds: HandoverBounds;
  readonly rules: HandoverRules;
  /** The messages that their senders still repeat. All others may be lost, so the end of the work must not depend on them. */
  readonly repeated: readonly Message[];
}

export function handoverModel(bounds: HandoverBounds, rules: HandoverRules): Model<HandoverState> {
  const group = (owns: boolean): Group => ({
    log: [{ owns, phase: "idle", move: 0, attempt: 0, value: owns ? 0 : NO_ROWS }],
    appliesLate: false,
  });
  return {
    initial: {
      groups: [group(true), group(false)],
      catalog: { route: 0, sources: [], isRunning: false },
      network: [],
      acknowledged: 0,
    },
    steps: (state) => {
      const context = { state, bounds, rules, repeated: outgoing(state, rules) };
      return [...catalogSteps(context), ...groupSteps(context, 0), ...groupSteps(context, 1)];
    },
    wrong: ({ groups, acknowledged }) => {
      if (groups.every(({ log }) => log.at(-1)!.owns)) return "two groups serve the slot";
      const committed = groups.map(({ log }) => log[0]!);
      const isOutdated = ({ value }: Entry): boolean => value !== acknowledged;
      if (committed.every(isOutdated) || committed.some((entry) => entry.owns && isOutdated(entry)))
        return "an acknowledged write is lost";
      if (groups.some((group) => servesReads(group) && isOutdated(group.log[0]!))) return "a read is stale";
      return undefined;
    },
    ended: ({ groups, catalog }) =>
      !catalog.isRunning &&
      groups.every(({ log }, id) => {
        const { owns, phase, value } = log[0]!;
        return log.length === 1 && phase === "idle" && (id === catalog.route ? owns : value === NO_ROWS);
      }),
  };
}

/** The same model, but the catalog may stop for good at any moment. The work has ended when a group serves the slot. */
export function withFailingCatalog(model: Model<HandoverState>): Model<HandoverState> {
  return {
    ...model,
    steps: (state) =>
      model
        .steps(state)
        .map((step) => (step.next.catalog === state.catalog ? step : { ...step, helps: false })),
    ended: ({ groups }) => groups.some(servesReads),
  };
}

function servesReads({ log, appliesLate }: Group): boolean {
  return appliesLate || log.every((entry) => entry.owns);
}

/** What the catalog and the leaders send. It follows from their logs alone, so a new driver needs nothing from the old one. */
function outgoing({ groups, catalog }: HandoverState, rules: HandoverRules): Message[] {
  const messages: Message[] = [];
  const lastMove = catalog.sources.length;
  for (let move = rules.catalogRemembersEnd ? 1 : Math.max(lastMove, 1); move <= lastMove; move++)
    messages.push([move === lastMove && catalog.isRunning ? "plan" : "ended", move]);

  for (const [id, { log }] of groups.entries()) {
    for (const [place, { phase, move, attempt, value }] of log.entries()) {
      const send = (awaitsCommit: boolean, ...sent: Message[]): void => {
        if (place === 0 || !awaitsCommit) messages.push(...sent);
      };
      if (phase === "sending") {
        send(rules.beginAwaitsCommit, ["begin", move, attempt], ["chunk", move, attempt, log[0]!.value]);
      } else if (phase === "released") send(rules.ownAwaitsCommit, ["own", move]);
      else if (phase === "aborted") send(rules.discardAwaitsCommit, ["discard", move]);
      else if (phase === "receiving") send(rules.positionAwaitsCommit, ["position", move, attempt, value]);
      else if (catalog.sources[move - 1] === 1 - id)
        send(rules.confirmationAwaitsCommit, ["confirmation", move]);
    }
  }
  return messages;
}

function includes(messages: readonly Message[], [kind, move, attempt, value]: Message): boolean {
  return messages.some((it) => it[0] === kind && it[1] === move && it[2] === attempt && it[3] === value);
}

function joined(network: readonly Message[], sent: readonly Message[]): readonly Message[] {
  let result = network;
  for (const message of sent) if (!includes(result, message)) result = [...result, message].sort();
  return result;
}

function catalogSteps({ state, bounds, rules, repeated }: Context): Steps {
  const { catalog, network } = state;
  const lastMove = catalog.sources.length;
  const steps: Steps = [];
  const change = (name: string, changed: Partial<Catalog>, helps: boolean, sent: Message[] = []): void => {
    const next = { ...state, catalog: { ...catalog, ...changed }, network: joined(network, sent) };
    steps.push({ name: `the catalog ${name}`, next: sending(next, rules), helps });
  };

  // After a finished move, the next one is its rollback. After a cancelled move, it is another try.
  if (!catalog.isRunning && lastMove < bounds.moves)
    change(
      `plans move ${lastMove + 1}`,
      { sources: [...catalog.sources, catalog.route], isRunning: true },
      false,
    );
  if (catalog.isRunning && !rules.sourceDecidesCancel)
    change(`cancels move ${lastMove}`, { isRunning: false }, false, [["discard", lastMove]]);

  // The driver reports the source's decision once the target has confirmed it.
  for (const decision of network) {
    const [kind, move] = decision;
    if (kind !== "own" && kind !== "discard") continue;
    const source = catalog.sources[move - 1]!;
    const isConfirmed = (messages: readonly Message[]): boolean =>
      !rules.endAwaitsTarget ||
      includes(messages, ["confirmation", move]) ||
      (!rules.discardIsLogged && kind === "discard" && state.groups[1 - source]!.log.at(-1)!.move < move);
    if (!isConfirmed(network)) continue;
    const helps = includes(repeated, decision) && isConfirmed(repeated);
    if (move === lastMove && catalog.isRunning) {
      if (kind === "own") change(`switches for move ${move}`, { route: 1 - source, isRunning: false }, helps);
      else change(`ends the aborted move ${move}`, { isRunning: false }, helps);
    } else if (kind === "own" && !rules.switchNamesMove) {
      change(`switches again for move ${move}`, { route: 1 - source }, helps);
    }
  }
  return steps;
}

/** Sends messages as early as possible. A later sending would look like a delay, and only add states. */
function sending(state: HandoverState, rules: HandoverRules): HandoverState {
  return { ...state, network: joined(state.network, outgoing(state, rules)) };
}

function groupSteps(context: Context, id: number): Steps {
  const { state, bounds, rules, repeated } = context;
  const group = state.groups[id]!;
  const { log } = group;
  const steps: Steps = [];
  const change = (name: string, changed: Partial<Group>, helps: boolean): void => {
    const next = { ...group, ...changed };
    const acknowledged = Math.max(state.acknowledged, next.log[0]!.value);
    const groups = state.groups.with(id, next);
    steps.push({
      name: `group ${id} ${name}`,
      next: sending({ ...state, groups, acknowledged }, rules),
      helps,
    });
  };

  if (log.length > 1) {
    const isRelease = log[0]!.owns && log[1]!.phase === "released";
    const appliesLate = group.appliesLate || (isRelease && !rules.readsStopAtEvaluation);
    change("commits", { log: log.slice(1), appliesLate }, true);
    change("gets a new leader and loses its last entry", { log: log.slice(0, -1) }, false);
  }
  if (group.appliesLate) change("applies Release", { appliesLate: false }, true);
  if (log.length > bounds.uncommitted) return steps;

  const latest = log.at(-1)!;
  const evaluate = ([name, changed]: Evaluation, helps: boolean): void =>
    change(name, { log: [...log, { ...latest, ...changed }] }, helps);
  if (latest.owns && latest.value < bounds.writes) evaluate(["writes", { value: latest.value + 1 }], false);
  if (latest.phase === "sending" && latest.attempt < bounds.attempts)
    evaluate(["starts a new attempt", { attempt: latest.attempt + 1 }], false);
  if (latest.phase === "sending") evaluate(["aborts", { phase: "aborted", attempt: 0 }], false);
  for (const message of state.network) {
    const react = state.catalog.sources[message[1] - 1] === id ? asSource : asTarget;
    const evaluation = react(latest, message, rules);
    if (evaluation !== undefined) evaluate(evaluation, includes(repeated, message));
  }
  return steps;
}

type Evaluation = readonly [name: string, changed: Partial<Entry>];

function asSource(
  row: Entry,
  [kind, move, attempt, value]: Message,
  rules: HandoverRules,
): Evaluation | undefined {
  if (kind === "plan" && row.phase === "idle" && row.owns && (move > row.move || !rules.sourceRemembersMove))
    return [`begins move ${move}`, { phase: "sending", move, attempt: 1 }];
  if (move !== row.move) return undefined;
  if (kind === "position" && row.phase === "sending" && value === row.value) {
    if (attempt !== row.attempt && rules.positionNamesAttempt) return undefined;
    return ["releases", { owns: false, phase: "released", attempt: 0 }];
  }
  if (kind === "ended" && row.phase === "released") return ["cleans", { phase: "idle", value: NO_ROWS }];
  if (kind === "ended" && row.phase === "aborted") return ["leaves the aborted move", { phase: "idle" }];
  return undefined;
}

function asTarget(row: Entry, message: Message, rules: HandoverRules): Evaluation | undefined {
  const [kind, move, attempt = 0, value = NO_ROWS] = message;
  const isIdle = row.phase === "idle";
  const receivesMove = row.phase === "receiving" && row.move === move;
  if (kind === "begin") {
    const isNewMove = isIdle && (move > row.move || !rules.targetRemembersMove);
    if (isNewMove || (receivesMove && (attempt > row.attempt || !rules.attemptsRise)))
      return [
        `wipes for attempt ${attempt} of move ${move}`,
        { owns: false, phase: "receiving", move, attempt, value },
      ];
  } else if (kind === "chunk") {
    const fits = receivesMove && attempt === row.attempt && value > row.value;
    if (fits || !rules.chunkNamesAttempt) return [`stores a chunk with ${value} writes`, { value }];
  } else if (kind === "own") {
    if (receivesMove || (isIdle && !rules.ownNamesMove))
      return [`takes the slot for move ${move}`, { owns: true, phase: "idle", attempt: 0 }];
  } else if (kind === "discard") {
    const isUnknown = isIdle && move > row.move && rules.discardIsLogged;
    if (receivesMove || isUnknown || (row.phase === "receiving" && !rules.discardNamesMove))
      return [`discards move ${move}`, { phase: "idle", move: Math.max(move, row.move), attempt: 0, value }];
  }
  return undefined;
}
