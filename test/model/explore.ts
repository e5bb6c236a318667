// Visits every state that a small model of a protocol can reach, in whatever order its steps happen.
//
// The search is breadth-first, so a failure comes with a shortest schedule that leads to it. States are plain data. A model must
// always build its objects with the same order of fields, or equal states are visited more than once.
import { StatePlaces } from "./state-places";

export interface Step<State> {
  readonly name: string;
  readonly next: State;
  /** Whether this step may be needed to come to an end. Default: yes. Failures of machines, for example, are not. */
  readonly helps?: boolean;
}

export interface Model<State> {
  readonly initial: State;
  steps(state: State): readonly Step<State>[];
  /** Says what is wrong with a state; undefined if nothing is. */
  wrong(state: State): string | undefined;
  /** Whether all work is done. From every state, steps that help must be able to reach such a state. */
  ended(state: State): boolean;
}

export interface Exploration {
  readonly states: number;
  readonly failure: { readonly reason: string; readonly schedule: readonly string[] } | undefined;
}

interface Visited {
  readonly parent: number;
  readonly step: string;
}

const MAX_STATES = 2_000_000;

export function explore<State>(model: Model<State>): Exploration {
  const visited: Visited[] = [{ parent: -1, step: "" }];
  const places = new StatePlaces<State>();
  places.placeOf(model.initial);
  // For each state, the states from which a helping step leads to it.
  const origins: number[][] = [[]];
  const ends: number[] = [];

  const failure = (at: number, reason: string): Exploration => {
    const schedule: string[] = [];
    for (let place = at; place > 0; place = visited[place]!.parent) schedule.unshift(visited[place]!.step);
    return { states: visited.length, failure: { reason, schedule } };
  };

  for (let at = 0; at < visited.length; at++) {
    const state = places.states[at]!;
    const reason = model.wrong(state);
    if (reason !== undefined) return failure(at, reason);
    if (model.ended(state)) ends.push(at);
    for (const step of model.steps(state)) {
      const place = places.placeOf(step.next);
      if (place === visited.length) {
        if (place === MAX_STATES) throw new Error(`the model has more than ${MAX_STATES} states`);
        visited.push({ parent: at, step: step.name });
        origins.push([]);
      }
      if (step.helps !== false) origins[place]!.push(at);
    }
  }

  const stuck = firstOutside(reachedBackwards(ends, origins), visited.length);
  return stuck === undefined
    ? { states: visited.length, failure: undefined }
    : failure(stuck, "the work can never end");
}

function reachedBackwards(ends: readonly number[], origins: readonly (readonly number[])[]): Set<number> {
  const reached = new Set(ends);
  // A set also visits the elements that are added during the loop.
  for (const place of reached) for (const origin of origins[place]!) reached.add(origin);
  return reached;
}

function firstOutside(reached: ReadonlySet<number>, count: number): number | undefined {
  for (let place = 0; place < count; place++) if (!reached.has(place)) return place;
  return undefined;
}
