// A model of how several groups agree on the outcome of one transaction. README.md explains the protocol.
//
// Group 0 is the home. The model makes these simplifications:
//
// - **A message that was sent once can arrive at any later time, any number of times, or never.** `sent` only grows. A lost message and a
//   lost coordinator therefore need no steps of their own: the steps that they would have caused just never happen. Only the prepare
//   arrives at most once, as the protocol demands.
// - **A group changes its state and answers in one step.** A leader that is lost before its entry is committed has changed nothing, and
//   has told nobody. A leader that is lost afterwards has sent an answer that never arrives. The rules `answersWait`, `recordsAreLoaded`
//   and others make this true; without them, the model has more steps.
import type { Model, Step } from "../explore";

/** The rules of the protocol. To see why a rule is there, explore the model without it. */
export const OUTCOME_RULES = {
  /** A group that denies knowledge of an attempt will refuse it for ever. */
  floor: true,
  /** The coordinator aborts only after a definite "no", never after a timeout. */
  abortOnlyAfterNo: true,
  /** A prepare is sent once and never forwarded. */
  prepareOnce: true,
  /** An answer leaves when everything that it rests on is committed. */
  answersWait: true,
  /** A leader that is lost after it has proposed a prepared record does not answer "no". */
  lostLeaderIsSilent: true,
  /** A new leader loads the prepared records before it answers. */
  recordsAreLoaded: true,
  /** A leader answers "finished" about an unknown attempt only while no other leader can exist. */
  absenceNeedsLease: true,
  /** The home commits only when all others have prepared. */
  homeWaitsForAll: true,
  /** The home forgets a commit only when all others have finished. */
  homeRemembers: true,
  /** Participants never decide among themselves. */
  onlyHomeDecides: true,
  /** If the home knows nothing of the attempt, the coordinator does not take this for an abort. */
  ignoranceIsNoOutcome: true,

  // The coordinator learns the outcome in spite of lost answers. These rules make that safe.
  /** The home keeps a commit until the coordinator has confirmed it, or for a minute. */
  awaitsConfirmation: true,
  /** A home that forgets an unconfirmed commit raises its forgotten floor. Below it, the answer is "unknown". */
  forgottenFloor: true,
  /** Before the home tells the coordinator that an unknown attempt is aborted, it raises its floor. */
  abortIsFinal: true,

  // The other groups end on the coordinator's word. These rules make that safe.
  /** Such a group logs an outcome, from which it answers that it has prepared. */
  earlyEndIsLogged: true,
  /** It forgets this outcome only when the home has decided. */
  earlyEndAwaitsHome: true,
};
export type OutcomeRules = typeof OUTCOME_RULES;

interface Participant {
  readonly record: "none" | "prepared" | "committed";
  /** Whether the group refuses the attempt if it arrives now. */
  readonly refuses: boolean;
  /** What has become of the group's part of the command. The protocol does not know this; the check does. */
  readonly part: "open" | "applied" | "dropped";
}

export interface OutcomeState {
  readonly groups: readonly Participant[];
  /** Groups whose prepare is on its way. */
  readonly prepares: readonly number[];
  readonly sent: readonly string[];
  readonly reply: "" | "OK" | "did not run" | "unknown";
  /** The attempt lies below the forgotten floor of the home. */
  readonly mayBeForgotten: boolean;
  /** A coordinator has been silent for a minute. The protocol does not know this; the check does. */
  readonly hasPaused: boolean;
}

const HOME = 0;

export function outcomeModel(groupCount: number, rules: OutcomeRules): Model<OutcomeState> {
  const ids = Array.from({ length: groupCount }, (_, id) => id);
  return {
    initial: {
      groups: ids.map(() => ({ record: "none", refuses: false, part: "open" })),
      prepares: ids,
      sent: [],
      reply: "",
      mayBeForgotten: false,
      hasPaused: false,
    },
    steps: (state) => [
      ...coordinatorSteps(state, rules),
      ...ids.flatMap((id) => prepareSteps(state, id, rules)),
      ...homeSteps(state, rules),
      ...memorySteps(state, rules),
      ...ids.slice(1).flatMap((id) => participantSteps(state, id, rules)),
      ...ids.slice(1).flatMap((id) => earlySteps(state, id, rules)),
    ],
    wrong: (state) => {
      const isNeedless = state.reply === "unknown" && !state.hasPaused;
      return (
        wrong(state) ?? (isNeedless ? "the client heard unknown, although nobody has paused" : undefined)
      );
    },
    ended: (state) => state.groups.every((group) => group.record === "none"),
  };
}

function wrong({ groups, reply }: OutcomeState): string | undefined {
  const applied = groups.some((group) => group.part === "applied");
  const dropped = groups.some((group) => group.part === "dropped");
  if (applied && dropped) return "one group applied its part, another dropped it";
  if (reply === "OK" && dropped) return "the client got OK, but a group dropped its part";
  if (reply === "did not run" && applied)
    return "the client heard that nothing ran, but a group applied its part";
  return undefined;
}

function send(state: OutcomeState, ...messages: readonly string[]): OutcomeState {
  if (messages.every((message) => state.sent.includes(message))) return state;
  return { ...state, sent: [...new Set([...state.sent, ...messages])].sort() };
}

function change(state: OutcomeState, id: number, changes: Partial<Participant>): OutcomeState {
  return {
    ...state,
    groups: state.groups.map((group, at) => (at === id ? { ...group, ...changes } : group)),
  };
}

const others = (state: OutcomeState): number[] => state.groups.flatMap((_, id) => (id === HOME ? [] : [id]));

/** Steps of the coordinator never help: the groups must come to an end without it. */
function coordinatorSteps(state: OutcomeState, rules: OutcomeRules): Step<OutcomeState>[] {
  if (state.reply !== "") return [];
  const { groups, sent } = state;
  const steps: Step<OutcomeState>[] = [];
  const reply = (name: string, text: OutcomeState["reply"], ...messages: string[]): void => {
    steps.push({ name, next: send({ ...state, reply: text }, ...messages), helps: false });
  };
  const aborts = groups.map((_, id) => `abort ${id}`);
  if (groups.every((_, id) => sent.includes(`yes ${id}`)))
    reply("every group said yes: OK", "OK", "all prepared");
  if (groups.some((_, id) => sent.includes(`no ${id}`)))
    reply("a group said no: abort", "did not run", ...aborts);
  if (sent.includes("outcome: committed")) reply("the home has committed: OK", "OK", "all prepared");
  if (sent.includes("outcome: aborted")) reply("the home has aborted: did not run", "did not run", ...aborts);
  if (sent.includes("outcome: not known here")) {
    reply("the home knows nothing", rules.ignoranceIsNoOutcome ? "unknown" : "did not run");
  }
  if (!rules.abortOnlyAfterNo) reply("timeout: abort", "did not run", ...aborts);
  if (!sent.includes("outcome?")) {
    steps.push({ name: "an answer is missing: ask the home", next: send(state, "outcome?"), helps: false });
  }
  return steps;
}

function prepareSteps(state: OutcomeState, id: number, rules: OutcomeRules): Step<OutcomeState>[] {
  if (!state.prepares.includes(id)) return [];
  const group = state.groups[id]!;
  const arrived = rules.prepareOnce
    ? { ...state, prepares: state.prepares.filter((other) => other !== id) }
    : state;
  // Any group may refuse, because of a lock for example.
  const lost = group.record === "none" && group.part === "open" && rules.prepareOnce;
  const steps: Step<OutcomeState>[] = [
    {
      name: `group ${id} refuses`,
      next: send(lost ? change(arrived, id, { part: "dropped" }) : arrived, `no ${id}`),
      helps: false,
    },
  ];
  if (group.refuses || group.record !== "none" || group.part !== "open") return steps;
  const prepared = change(arrived, id, { record: "prepared" });
  steps.push({ name: `group ${id} prepares`, next: send(prepared, `yes ${id}`), helps: false });
  if (!rules.answersWait) {
    const next = send(change(arrived, id, { part: "dropped" }), `yes ${id}`);
    steps.push({
      name: `group ${id} says yes, and its leader is lost before the commit`,
      next,
      helps: false,
    });
  }
  if (!rules.lostLeaderIsSilent) {
    const next = send(prepared, `no ${id}`);
    steps.push({ name: `group ${id} prepares, and its old leader says no`, next, helps: false });
  }
  return steps;
}

function homeSteps(state: OutcomeState, rules: OutcomeRules): Step<OutcomeState>[] {
  const home = state.groups[HOME]!;
  const { sent } = state;
  const steps: Step<OutcomeState>[] = [];
  const step = (name: string, next: OutcomeState): void => void steps.push({ name, next });
  const abort = (name: string): void => {
    const aborts = others(state).map((id) => `abort ${id}`);
    step(name, send(change(state, HOME, { record: "none", part: "dropped" }), "outcome: aborted", ...aborts));
  };

  if (home.record === "prepared") {
    const questions = others(state).map((id) => `prepared? ${id}`);
    if (!questions.every((question) => sent.includes(question))) {
      step("after a silence, the home asks the others", send(state, ...questions));
    }
    const ready = (id: number): boolean => sent.includes(`prepared ${id}`);
    const all = others(state).every(ready) || sent.includes("all prepared");
    if (all || (!rules.homeWaitsForAll && others(state).some(ready))) {
      const commits = others(state).map((id) => `commit ${id}`);
      const committed = change(state, HOME, { record: "committed", part: "applied" });
      step("the home commits", send(committed, "outcome: committed", ...commits));
    }
    if (others(state).some((id) => sent.includes(`not prepared ${id}`))) abort("the home aborts");
    if (sent.includes(`abort ${HOME}`)) abort("the home hears of the abort");
  }
  if (home.record === "none") {
    for (const id of others(state)) {
      if (sent.includes(`outcome? ${id}`)) {
        step(`the home tells group ${id} to abort`, send(deny(state, HOME, rules), `abort ${id}`));
      }
    }
  }
  return steps;
}

function haveFinished(state: OutcomeState): boolean {
  return others(state).every((id) => state.sent.includes(`finished ${id}`));
}

/** The coordinator's "all prepared" is also its confirmation. */
function memorySteps(state: OutcomeState, rules: OutcomeRules): Step<OutcomeState>[] {
  const { record } = state.groups[HOME]!;
  const steps: Step<OutcomeState>[] = [];
  const step = (name: string, next: OutcomeState): void => void steps.push({ name, next });
  if (record === "committed" && (haveFinished(state) || !rules.homeRemembers)) {
    const forgotten = change(state, HOME, { record: "none" });
    const unconfirmed = { ...forgotten, mayBeForgotten: rules.forgottenFloor };
    if (state.sent.includes("all prepared")) step("the home forgets a confirmed commit", forgotten);
    step("after a minute, the home forgets", { ...unconfirmed, hasPaused: true });
    if (!rules.awaitsConfirmation) step("the home forgets at once", unconfirmed);
  }
  if (record === "none" && state.sent.includes("outcome?")) {
    const denied = rules.abortIsFinal ? deny(state, HOME, rules) : state;
    const answer = state.mayBeForgotten ? "outcome: not known here" : "outcome: aborted";
    step("the home does not know the coordinator's attempt", send(denied, answer));
  }
  const next = { ...state, mayBeForgotten: true, hasPaused: true };
  return [
    ...steps,
    { name: "the home forgets a younger attempt of another coordinator", next, helps: false },
  ];
}

function participantSteps(state: OutcomeState, id: number, rules: OutcomeRules): Step<OutcomeState>[] {
  const { record } = state.groups[id]!;
  const { sent } = state;
  const steps: Step<OutcomeState>[] = [];
  const step = (name: string, next: OutcomeState): void => void steps.push({ name, next });

  if (record === "prepared") {
    if (!sent.includes(`outcome? ${id}`)) {
      step(`after a silence, group ${id} asks the home`, send(state, `outcome? ${id}`));
    }
    if (sent.includes(`prepared? ${id}`)) step(`group ${id} is prepared`, send(state, `prepared ${id}`));
    if (sent.includes(`abort ${id}`)) {
      step(`group ${id} aborts`, change(state, id, { record: "none", part: "dropped" }));
    }
    if (sent.includes(`commit ${id}`)) {
      const finished = change(state, id, { record: "none", part: "applied" });
      step(`group ${id} finishes`, send(finished, `finished ${id}`));
      if (!rules.answersWait) {
        step(
          `group ${id} says finished, and its leader is lost before the commit`,
          send(state, `finished ${id}`),
        );
      }
    }
    if (!rules.onlyHomeDecides) steps.push(...decideAlone(state, id));
  }

  const unaware = record === "none" || !rules.recordsAreLoaded;
  if (unaware && sent.includes(`prepared? ${id}`)) {
    step(`group ${id} does not know the attempt`, send(deny(state, id, rules), `not prepared ${id}`));
  }
  if ((unaware || !rules.absenceNeedsLease) && sent.includes(`commit ${id}`)) {
    step(`group ${id} has nothing to finish`, send(state, `finished ${id}`));
  }
  return steps;
}

function earlySteps(state: OutcomeState, id: number, rules: OutcomeRules): Step<OutcomeState>[] {
  const { record } = state.groups[id]!;
  const { sent } = state;
  if (record === "prepared" && sent.includes("all prepared")) {
    const next = change(state, id, {
      record: rules.earlyEndIsLogged ? "committed" : "none",
      part: "applied",
    });
    return [{ name: `group ${id} ends early`, next, helps: false }];
  }
  if (record !== "committed") return [];
  const steps: Step<OutcomeState>[] = [];
  const step = (name: string, next: OutcomeState): void => void steps.push({ name, next });
  if (sent.includes(`prepared? ${id}`)) step(`group ${id} was prepared`, send(state, `prepared ${id}`));
  if (!sent.includes(`outcome? ${id}`))
    step(`after a silence, group ${id} asks the home`, send(state, `outcome? ${id}`));
  // The home answers "abort" about an attempt that it has forgotten.
  if (sent.includes(`commit ${id}`) || sent.includes(`abort ${id}`) || !rules.earlyEndAwaitsHome)
    step(`group ${id} forgets`, change(state, id, { record: "none" }));
  return steps;
}

/** A group that denies knowledge of an attempt raises its floor first. */
function deny(state: OutcomeState, id: number, rules: OutcomeRules): OutcomeState {
  if (!rules.floor) return state;
  const { part, record } = state.groups[id]!;
  return change(state, id, { refuses: true, part: part === "open" && record === "none" ? "dropped" : part });
}

/** What a participant would do if it could decide: it asks all groups and finishes by itself. */
function decideAlone(state: OutcomeState, id: number): Step<OutcomeState>[] {
  if (state.groups.some((group) => group.record !== "prepared")) return [];
  const name = `group ${id} sees that all have prepared, and finishes`;
  return [{ name, next: change(state, id, { record: "none", part: "applied" }) }];
}
