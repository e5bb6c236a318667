// A model of rounds (src/database/kv/rounds/README.md). One node leads two groups, and runs commands that write both or one of them, each resting on the one
// before. Either group may get a new leader at any moment, and the old one may notice that late. Readers read committed data wherever that is allowed.
//
// A group's state is the number of the last command that it shows. So a reader that has seen n anywhere must find at least the last write up to n
// in each group.
import type { Model, Step } from "../explore";

export const ROUND_RULES = {
  /** A batch is proposed only when the round before it is committed in all its groups. */
  laterBatchesWait: true,
  /** The old leader shows and acknowledges a round only when all its parts are committed. */
  allPartsCommit: true,
  /** A new leader serves nothing until its pending round has ended. */
  recoveryComesFirst: true,
  /** A group remembers its last part after the end. */
  lastPartStays: true,
  /** An old leader that is asked about a round in flight gives up its term before it answers. */
  askedLeaderRenews: true,
};
export type RoundRules = typeof ROUND_RULES;

interface Group {
  /** The commands in the log, as parts or as plain batches. */
  readonly log: readonly number[];
  /** How many of them are committed. */
  readonly committed: number;
  /** The old leader has proposed the end of this round, and how far that has come. */
  readonly ended: number;
  readonly endIsCommitted: boolean;
  /** The old leader believes that it leads. Its lease has ended before another leader begins. */
  readonly oldLeads: boolean;
  /** How many committed entries the old leader knows of. */
  readonly known: number;
  readonly successor: "none" | "asking" | "serving";
  /** The pending round that the new leader has dropped. */
  readonly dropped: number;
}

interface State {
  readonly groups: readonly Group[];
  readonly proposed: number;
  /** The last command that a client has seen, by a reply or a read. */
  readonly seen: number;
}

/** `commands` has the groups of each command, from number 1 on. */
export function roundModel(commands: readonly (readonly number[])[], rules: RoundRules): Model<State> {
  const groupsOf = (command: number): readonly number[] => commands[command - 1] ?? [];
  const isRound = (command: number): boolean => groupsOf(command).length > 1;
  const last = (numbers: readonly number[]): number => numbers.at(-1) ?? 0;

  const isKnown = ({ groups }: State, command: number, at: number): boolean => {
    const knows = ({ known, log }: Group): boolean => log.slice(0, known).includes(command);
    return rules.allPartsCommit
      ? groupsOf(command).every((each) => knows(groups[each]!))
      : knows(groups[at]!);
  };

  const pendingOf = ({ committed, ended, endIsCommitted, log }: Group): number => {
    const command = last(log.slice(0, committed));
    return isRound(command) && !(ended === command && endIsCommitted) ? command : 0;
  };

  /** Undefined if the group serves no reads now. */
  const shownBy = (state: State, at: number): number | undefined => {
    const group = state.groups[at]!;
    const { dropped, log, oldLeads, successor } = group;
    if (successor === "none")
      return oldLeads ? last(log.filter((command) => isKnown(state, command, at))) : undefined;
    if (successor === "serving") return last(log.filter((command) => command !== dropped));
    return rules.recoveryComesFirst ? undefined : last(log.filter((command) => command !== pendingOf(group)));
  };

  const changed = (state: State, at: number, change: Partial<Group>): State => ({
    ...state,
    groups: state.groups.map((group, each) => (each === at ? { ...group, ...change } : group)),
  });

  function propose(state: State): Step<State>[] {
    const command = state.proposed + 1;
    const members = groupsOf(command);
    const isBlocked = (at: number): boolean => {
      const before = commands.slice(0, state.proposed).findLastIndex((groups) => groups.includes(at)) + 1;
      return (
        !state.groups[at]!.oldLeads ||
        (rules.laterBatchesWait && isRound(before) && !isKnown(state, before, at))
      );
    };
    if (members.length === 0 || members.some(isBlocked)) return [];
    // A deposed leader's entries reach no log.
    const groups = state.groups.map((group, at) =>
      members.includes(at) && group.successor === "none" ? { ...group, log: [...group.log, command] } : group,
    );
    return [{ name: `command ${command} is proposed`, next: { ...state, groups, proposed: command } }];
  }

  function stepsOfOldLeader(state: State, at: number): Step<State>[] {
    const { committed, ended, endIsCommitted, known, log, oldLeads, successor } = state.groups[at]!;
    const steps: Step<State>[] = [];
    const add = (name: string, change: Partial<Group>, helps = true): void =>
      void steps.push({ name: `group ${at}: ${name}`, next: changed(state, at, change), helps });
    if (successor === "none") {
      if (committed < log.length) add("an entry is committed", { committed: committed + 1 });
      if (ended !== 0 && !endIsCommitted) add("the end is committed", { endIsCommitted: true });
      // The new leader has all committed entries, and may have further ones.
      for (let length = committed; length <= log.length; length++)
        add(
          `a new leader keeps ${length} entries`,
          { log: log.slice(0, length), committed: length, successor: "asking" },
          !oldLeads,
        );
    }
    if (!oldLeads) return steps;
    if (known < committed) add("the old leader hears of a commit", { known: known + 1 });
    const command = last(log);
    if (successor === "none" && isRound(command) && ended !== command && isKnown(state, command, at))
      add("the end is proposed", { ended: command, endIsCommitted: false });
    if (successor !== "none")
      steps.push({ name: `group ${at}: the old leader notices`, next: stopped(state, at) });
    return steps;
  }

  /** The old leader gives up a group, and with it the partner of a round in flight. */
  function stopped(state: State, at: number): State {
    const isInFlight =
      isRound(state.proposed) &&
      !groupsOf(state.proposed).every((each) => isKnown(state, state.proposed, each));
    const groups = state.groups.map((group, each) =>
      each === at || isInFlight ? { ...group, oldLeads: false } : group,
    );
    return { ...state, groups };
  }

  function recover(state: State, at: number): Step<State>[] {
    const group = state.groups[at]!;
    if (group.successor !== "asking") return [];
    const command = pendingOf(group);
    const serve = (name: string, dropped: number): Step<State>[] => [
      { name: `group ${at}: ${name}`, next: changed(state, at, { successor: "serving", dropped }) },
    ];
    if (command === 0) return serve("nothing is pending", 0);
    const partner = state.groups[1 - at]!;
    if (partner.successor === "none") {
      if (!partner.oldLeads) return [];
      const isCommitted = partner.log.slice(0, partner.committed).includes(command);
      if (isKnown(state, command, 1 - at) || (!rules.askedLeaderRenews && isCommitted))
        return serve("the old leader says yes", 0);
      return [{ name: `group ${1 - at}: the asked leader renews its term`, next: stopped(state, 1 - at) }];
    }
    const isRemembered =
      rules.lastPartStays || (partner.successor === "asking" && pendingOf(partner) === command);
    return partner.log.includes(command) && isRemembered
      ? serve("the partner says yes", 0)
      : serve("the partner says no", command);
  }

  const newGroup = (): Group => ({
    log: [],
    committed: 0,
    ended: 0,
    endIsCommitted: false,
    oldLeads: true,
    known: 0,
    successor: "none",
    dropped: 0,
  });
  return {
    initial: { groups: [newGroup(), newGroup()], proposed: 0, seen: 0 },
    steps: (state) => [
      ...propose(state),
      ...[0, 1].flatMap((at) => {
        const shown = shownBy(state, at) ?? 0;
        const read =
          shown > state.seen
            ? [{ name: `a client sees ${shown} in group ${at}`, next: { ...state, seen: shown } }]
            : [];
        return [...stepsOfOldLeader(state, at), ...recover(state, at), ...read];
      }),
    ],
    wrong(state) {
      for (const at of [0, 1]) {
        const owed = last(
          commands.flatMap((members, index) =>
            index < state.seen && members.includes(at) ? [index + 1] : [],
          ),
        );
        const shown = shownBy(state, at);
        if (shown !== undefined && shown < owed)
          return `group ${at} lacks command ${owed}, although ${state.seen} was seen`;
      }
      return undefined;
    },
    ended: (state) => [0, 1].every((at) => shownBy(state, at) !== undefined),
  };
}
