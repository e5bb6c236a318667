// The operations behind `basalt recover`. They can discard data, so no role may call them. ../../recovery/README.md explains the steps.
// ABORTED means: survey the nodes again. They need no cluster level, because a cluster without a majority cannot raise it.
import {
  ARCHIVED,
  BEGIN,
  FINISH,
  FORCE,
  MEND,
  NEW_OWNERS,
  OWNERS,
  PLACES,
  READ_TABLES,
  SURVEY,
  TABLES,
} from "../../recovery/recovery-messages";
import { NOTHING } from "../message";
import { operation, service } from "../operation";

export const RECOVERY = service("recovery.proto", "basalt.recovery.v1.Recovery", {
  surveyNode: operation({ input: NOTHING, output: SURVEY, run: ({ survivor }) => survivor.survey() }),
  /** Unlike `archiveStatus`, it needs no leader. */
  surveyArchive: operation({ input: NOTHING, output: ARCHIVED, run: ({ survivor }) => survivor.archived() }),
  beginRecovery: operation({
    input: BEGIN,
    output: NOTHING,
    run: ({ survivor }, request) => survivor.begin(request),
  }),
  forceShard: operation({
    input: FORCE,
    output: NOTHING,
    run: ({ survivor }, request) => survivor.within(request, () => survivor.force(request)),
  }),
  mendPlaces: operation({
    input: PLACES,
    output: NOTHING,
    run: ({ survivor }, request) => survivor.within(request, () => survivor.mending.places(request)),
  }),
  mendOwners: operation({
    input: OWNERS,
    output: NEW_OWNERS,
    run: ({ survivor }, request) => survivor.within(request, () => survivor.mending.owners(request)),
  }),
  surveyTables: operation({
    input: READ_TABLES,
    output: TABLES,
    run: ({ survivor }, request) => survivor.within(request, () => survivor.mending.tables(request)),
  }),
  mendShard: operation({
    input: MEND,
    output: NOTHING,
    run: ({ survivor }, request) => survivor.within(request, () => survivor.mending.shard(request)),
  }),
  /** The earlier steps have no audit entries, because these need a leader of group 1. */
  finishRecovery: operation({
    input: FINISH,
    output: NOTHING,
    audit: ({ dismisses }) => (dismisses === true ? ["cluster.recover"] : undefined),
    run: ({ survivor }, request) => survivor.within(request, () => survivor.finish(request)),
  }),
});
