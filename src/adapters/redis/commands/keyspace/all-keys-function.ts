// The function of a command over all keys: SCAN, KEYS, DBSIZE, RANDOMKEY.
import type { Steps } from "../../../../kv/index";
import type { GroupView } from "../../keyspace/group-view";
import type { ContextWith } from "../../table/context";
import type { Evaluation } from "../../table/command";

export type KeyspaceContext = ContextWith<"evaluator" | "placement", "keySampler" | "placement">;

/** `run` receives a view of each group, and joins what it finds there. In a transaction over several groups, one view has all keys. */
export function overAllKeys(
  run: (context: KeyspaceContext, views: readonly GroupView[]) => Steps,
): Evaluation<KeyspaceContext> {
  return {
    *run(context) {
      yield "long";
      const { connection, reader, server } = context;
      const { leadershipTerm, statistics } = connection.evaluator;
      const operationsTotal =
        connection.placement === server.placement ? statistics.operationsTotal : undefined;
      yield* run(context, [{ reader, term: leadershipTerm, operationsTotal }]);
    },
    runOverGroups: run,
  };
}
