// The services that a group needs from its node to take part in rounds. cluster/control/shards/round-questions.ts provides them.
import type { HlcTime } from "../locks/attempt";
import type { PartName } from "./round-rows";

/** Both outcomes are final. */
export interface PartAnswer {
  readonly isLogged: boolean;
  /** Not below the entry of the part. */
  readonly clock: HlcTime;
}

export interface RoundServices {
  /** Equal for groups whose voters are on the same nodes. */
  readonly voters: string;
  /** Gets this node elected for a new term, if it leads the group. */
  renewTerm(): void;
  /** Asks the leader of the part's group until it answers, on a later turn. Returns a function that cancels this. */
  ask(part: PartName, done: (answer: PartAnswer) => void): () => void;
}
