// One primary, its archive, some standbys, and an operator who runs any commands at once, interrupts them, restarts machines and puts the
// primary's directory back. The archive may be stopped and started, and a standby may be unable to read or write it. No command has --force.
// src/cluster/control/archive/README.md describes the protocol.
//
// Ctrl-C needs no step of its own: a command may stop after any step, and the next one may be late for ever. Clients write before each attempt,
// so a standby has all writes if it has those of the last attempt. A primary that runs is never cut off from its store for long.
import type { Model, Step } from "../explore";

export const SWITCH_RULES = {
  cancelFailsAfterHandover: true,
  handoverNamesItsAttempt: true,
  standbyWaitsForTheWindow: true,
  standbyCatchesUpFirst: true,
  eachAttemptHasItsTicket: true,
  promotionWaitsForSilence: true,
  claimIsConditional: true,
  startAsksTheWindow: true,
  stopMarksTheWindow: true,
  promotionReadsTheStore: true,
  promotionIsRecorded: true,
} as const;
type Rules = Readonly<Record<keyof typeof SWITCH_RULES, boolean>>;

export interface SwitchBounds {
  readonly standbys: number;
  /** Each is one run of `promote --primary`. */
  readonly commands: number;
  /** The directory of the first standby may be copied over that of the last, between two switches. */
  readonly hasCopies: boolean;
  /** The operator may stop the archive. A move is a stop for good, as far as these standbys know. */
  readonly hasStops: boolean;
}

/** An empty ticket is none. */
interface Row {
  readonly phase: "serving" | "stopped" | "handedOver";
  readonly attempt: number;
  readonly successor: string;
}

interface Standby {
  readonly isPrimary: boolean;
  readonly ticket: string;
  readonly attempt: number;
  /** A plain `promote` has found the primary silent, and its conditional write would succeed. */
  readonly hasFoundSilence: boolean;
}

interface Command {
  readonly standby: number;
  readonly attempt: number;
  /** Empty until the standby has answered. */
  readonly ticket: string;
  readonly hasAll: boolean;
}

interface State {
  readonly isUp: boolean;
  readonly row: Row;
  readonly attempts: number;
  readonly archive: "on" | "unmarked" | "off";
  readonly window: { readonly writes: number; readonly successor: string; readonly hasStopped: boolean };
  readonly standbys: readonly Standby[];
  readonly commands: readonly Command[];
  readonly started: number;
  readonly hasLostWrites: boolean;
}

const SERVING: Row = { phase: "serving", attempt: 0, successor: "" };
const FOLLOWER: Standby = { isPrimary: false, ticket: "", attempt: 0, hasFoundSilence: false };

export function switchModel(bounds: SwitchBounds, rules: Rules): Model<State> {
  const primaries = ({ isUp, row, standbys }: State): number =>
    Number(isUp && row.phase === "serving") + standbys.filter(({ isPrimary }) => isPrimary).length;
  return {
    initial: {
      isUp: true,
      row: SERVING,
      attempts: 0,
      archive: "on",
      window: { writes: 0, successor: "", hasStopped: false },
      standbys: Array<Standby>(bounds.standbys).fill(FOLLOWER),
      commands: [],
      started: 0,
      hasLostWrites: false,
    },
    steps: (state) => [
      ...(state.isUp ? primarySteps(state, bounds, rules) : startSteps(state, rules)),
      ...state.commands.flatMap((_, at) => commandSteps(state, at, rules)),
      ...state.standbys.flatMap((_, at) => standbySteps(state, at, bounds, rules)),
    ],
    wrong: (state) =>
      primaries(state) > 1
        ? "two primaries"
        : state.hasLostWrites
          ? "a planned switch loses writes"
          : undefined,
    ended: (state) => primaries(state) === 1,
  };
}

function withStandby(state: State, at: number, change: Partial<Standby>): State {
  return { ...state, standbys: state.standbys.with(at, { ...state.standbys[at]!, ...change }) };
}

function withWindow(state: State, window: State["window"], rules: Rules): State {
  const standbys = state.standbys.map((each) => ({
    ...each,
    hasFoundSilence: each.hasFoundSilence && !rules.claimIsConditional,
  }));
  return { ...state, window, standbys };
}

function heard(row: Row, successor: string): Row {
  return successor === "" || successor === row.successor ? row : { ...row, phase: "handedOver", successor };
}

/** A start and the keeper's first write are one step here. */
function startSteps(state: State, rules: Rules): Step<State>[] {
  const start = (row: Row, archive: State["archive"]): State => {
    const asks = rules.startAsksTheWindow && archive !== "off";
    const next = { ...state, isUp: true, archive, row: asks ? heard(row, state.window.successor) : row };
    return archive === "off" ? next : withWindow(next, { ...state.window, hasStopped: false }, rules);
  };
  return [
    { name: "the primary starts", next: start(state.row, state.archive) },
    { name: "the primary starts from an old copy", next: start(SERVING, "on"), helps: false },
  ];
}

function primarySteps(state: State, bounds: SwitchBounds, rules: Rules): Step<State>[] {
  const { row, window } = state;
  const steps: Step<State>[] = [{ name: "the primary stops", next: { ...state, isUp: false }, helps: false }];
  const known = heard(row, window.successor);
  const successor = known.phase === "handedOver" ? known.successor : "";
  const written = (archive: State["archive"], hasStopped: boolean): State =>
    withWindow({ ...state, row: known, archive }, { writes: state.attempts, successor, hasStopped }, rules);
  if (state.archive === "on") steps.push({ name: "the keeper writes", next: written("on", false) });
  else steps.push({ name: "archive start", next: written("on", false) });
  if (state.archive === "on" && bounds.hasStops)
    steps.push({ name: "archive stop", next: { ...state, archive: "unmarked" }, helps: false });
  if (state.archive === "unmarked")
    steps.push({ name: "the window is marked", next: written("off", rules.stopMarksTheWindow) });
  if (row.phase === "stopped" || (row.phase === "handedOver" && !rules.cancelFailsAfterHandover))
    steps.push({ name: "cancel-switch", next: { ...state, row: { ...row, phase: "serving" } } });
  if (row.phase === "handedOver" || state.archive !== "on" || state.started === bounds.commands) return steps;
  const attempt = row.phase === "stopped" ? row.attempt : state.attempts + 1;
  for (const standby of state.standbys.keys()) {
    const commands = [...state.commands, { standby, attempt, ticket: "", hasAll: false }];
    const next = {
      ...state,
      row: { ...row, phase: "stopped" as const, attempt },
      attempts: attempt,
      commands,
      started: state.started + 1,
    };
    steps.push({ name: `promote --primary for standby ${standby} stops the writes`, next });
  }
  return steps;
}

function commandSteps(state: State, at: number, rules: Rules): Step<State>[] {
  const { row, commands } = state;
  const command = commands[at]!;
  const own = state.standbys[command.standby]!;
  if (command.ticket === "") {
    const isChosen = own.ticket !== "" && own.ticket === state.window.successor;
    if (own.isPrimary || isChosen || command.attempt < own.attempt) return [];
    const hasAll = state.window.writes >= command.attempt;
    if (rules.standbyCatchesUpFirst && !hasAll) return [];
    const keeps = own.ticket !== "" && (command.attempt === own.attempt || !rules.eachAttemptHasItsTicket);
    const ticket = keeps ? own.ticket : `${command.standby} in attempt ${command.attempt}`;
    const next = withStandby(
      { ...state, commands: commands.with(at, { ...command, ticket, hasAll }) },
      command.standby,
      { ticket, attempt: command.attempt },
    );
    return [{ name: `standby ${command.standby} gives its ticket`, next }];
  }
  if (
    !state.isUp ||
    state.archive !== "on" ||
    row.phase !== "stopped" ||
    (rules.handoverNamesItsAttempt && row.attempt !== command.attempt)
  )
    return [];
  const next: State = {
    ...state,
    row: { ...row, phase: "handedOver", successor: command.ticket },
    commands: commands.toSpliced(at, 1),
    hasLostWrites: !command.hasAll || command.attempt < state.attempts,
  };
  return [{ name: `the primary hands over to standby ${command.standby}`, next }];
}

function standbySteps(state: State, at: number, bounds: SwitchBounds, rules: Rules): Step<State>[] {
  const { row, window, isUp } = state;
  const own = state.standbys[at]!;
  if (own.isPrimary) return [];
  const steps: Step<State>[] = [];
  const add = (name: string, next: State, helps = true): void =>
    void steps.push({ name: `standby ${at} ${name}`, next, helps });
  const chosen =
    rules.standbyWaitsForTheWindow || row.phase !== "handedOver" ? window.successor : row.successor;
  if (chosen !== "" && chosen === own.ticket)
    add("is promoted", withStandby(state, at, { isPrimary: true, hasFoundSilence: false }));
  const isSilent = !isUp || state.archive === "off" || !rules.promotionWaitsForSilence;
  if (window.successor === "" && isSilent && !window.hasStopped)
    add("finds the primary silent", withStandby(state, at, { hasFoundSilence: true }), false);
  if (!rules.promotionReadsTheStore)
    add("is promoted while its store is away", withStandby(state, at, { isPrimary: true }), false);
  if (own.hasFoundSilence) {
    const isPrimary = !rules.promotionIsRecorded;
    add("cannot write the window", withStandby(state, at, { isPrimary, hasFoundSilence: false }), false);
    const ticket = `${at} by itself`;
    const claimed = withWindow(state, { ...window, successor: ticket }, rules);
    add("claims the window", withStandby(claimed, at, { ticket, attempt: 0, hasFoundSilence: false }), false);
  }
  const isBetweenSwitches =
    row.phase === "serving" && window.successor === "" && state.commands.every(({ ticket }) => ticket === "");
  if (bounds.hasCopies && at === 0 && isBetweenSwitches && !state.standbys.at(-1)!.isPrimary)
    add(
      "is copied",
      withStandby(state, state.standbys.length - 1, { ...own, hasFoundSilence: false }),
      false,
    );
  return steps;
}
