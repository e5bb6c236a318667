// Finds the shards that would lose their majority if a server stopped now.
import { machineOf } from "../../../base/primitives/index";

export interface CountedShard {
  readonly shard: number;
  readonly voters: readonly number[];
  /** The voters that have caught up, by the latest report of a leader. */
  readonly current: readonly number[];
}

/**
 * `runs` says whether a node works at this moment, which a report may not show yet. A shard that has lost its majority already needs
 * nobody: the stop costs it nothing.
 */
export function shardsNeeding(
  node: number,
  shards: readonly CountedShard[],
  runs: (node: number) => boolean,
): number[] {
  const stays = (voter: number): boolean => machineOf(voter) !== node && voter !== node;
  const isNeeding = ({ voters, current }: CountedShard): boolean => {
    const isMajority = (some: readonly number[]): boolean => 2 * some.length > voters.length;
    const running = voters.filter(runs);
    if (running.every(stays) || !isMajority(running)) return false;
    return !isMajority(running.filter((voter) => stays(voter) && current.includes(voter)));
  };
  return shards.filter(isNeeding).map(({ shard }) => shard);
}
