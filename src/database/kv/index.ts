// The door of kv/: the evaluator of a group, its sessions, pinned views and the sweeper.
export { Evaluator } from "./evaluator";
export type { EvaluatorLimits, GroupTransactions } from "./evaluator-options";
export { EvaluatorStatistics } from "./evaluator-statistics";
export { ELEMENT_MAX_BYTES } from "./session/row-writes";
export { GroupSession } from "./session";
export { endWithoutEffects } from "./rounds/round-entry";
export {
  PART_NAME,
  hasLogged,
  lastLogged,
  readPendingOperations,
  readPendingPart,
} from "./rounds/round-rows";
export type { PartName } from "./rounds/round-rows";
export type { PartAnswer, RoundServices } from "./rounds/round-services";
export type { KeyEvents, Session } from "./session";
export type { Savepoint } from "./session/effects";
export { PinnedView } from "./long/pinned-view";
export { PinnedReader } from "./long/pinned-reader";
export { eachPage, isLive, runFrom } from "./reader";
export type { Announcement, Reader, SlotRange } from "./reader";
export { NO_CLIENT } from "./long/long-reads";
export type { LongReadClient } from "./long/long-reads";
export { Sweeper } from "./sweeper/sweeper";
export { SweeperStatistics } from "./sweeper/sweeper-options";
export { DataLimit } from "./eviction/data-limit";
export type { GroupRanks } from "./eviction/ranks";
export type { GroupSize } from "./eviction/shares";
export { SinglePlacement, areTogether, hasUsableReplica, holdsReplica } from "./placement";
export type { ArrivalCounter, Placement, Site } from "./placement";
export { NodeMemory } from "./node-memory";
export { LOGICAL_DATABASES, PLAIN_DATABASE, PLAIN_PHYSICAL, physicalDatabases } from "./databases";
export { effectsNotProposed, effectsTooLarge } from "./batches/batch";
export type { Holding, RowWriter } from "./batches/held-changes";
export { isReleased, laterOf, traceCommit, whenCommitted } from "./batches/release";
export { LightLoad } from "./batches/light-load";
export { awaitVerdict } from "./batches/doubt";
export type { AwaitedBatch, ReleaseSource, ReleaseWaiter, Verdict } from "./batches/release";
export { Run } from "./values/run";
export type { NamedRows } from "./values/run";
export type { ScanLimits } from "./rows/scan";
export { allReady, answerOf, answersOf, loaded, notReady } from "./steps";
export type { NotReady, Page, StepRequest, Steps } from "./steps";
export { StepRunner } from "./long/step-runner";
export type { StepScope } from "./long/step-runner";
export type { CommittedEntry, KeyChangeListener } from "./key-events/key-changes";
export type { KeyWaiter } from "./key-events/key-waits";
export { Invitation } from "./key-events/invitation";
export { Watcher } from "./key-events/watches";
export type { WatchedKey } from "./key-events/watches";
export type { AwaitedKeys } from "./key-events/invitation";
export { IMPORT_MARK, authorOf, authorRow } from "./key-events/key-changes";
export { NAMED_KEY_BYTES, PREPARED_RECORD, YOUNGEST_ATTEMPT } from "./locks/attempt";
export type { Attempt, HlcTime } from "./locks/attempt";
export { KeyLock, KeyLocks, isSameAttempt } from "./locks/key-locks";
export type { LockRequest, LockedKey } from "./locks/key-locks";
export type { Markers } from "./rows/marker-runs";
export { scanName } from "./rows/scan";
export { FIRST_TIME, isLater, laterIfAny, laterTime, nextTime } from "./hlc-time";
export {
  OWNERSHIP_ROW,
  decodeOwnership,
  encodeOwnership,
  hiddenKeysOf,
  parseWithKeySets,
} from "./ownership/ownership-row";
export type { Incoming, Outgoing, OwnershipRow } from "./ownership/ownership-row";
export { JoinedView } from "./long/joined-view";
export { OwnedView } from "./long/owned-view";
export type { ReadView } from "./long/owned-view";
export {
  ALL_READ_ONLY,
  READ_ONLY_ROW,
  ReadOnlyGroups,
  decodeReadOnly,
  encodeReadOnly,
} from "./read-only-groups";
export { StandbyState, atOneStep } from "./standby-state";
export { nextExpiryOf } from "./hash-fields/expired-fields";
export { FieldEditor } from "./hash-fields/field-editor";
export { HashBuilder } from "./hash-fields/hash-builder";
export { counted, eachField, expiriesOf, liveHashOf } from "./hash-fields/live-fields";
export type { LiveHash } from "./hash-fields/live-fields";
export { deferHeader, deferMember } from "./rows/rows-ahead";
export { Allowance } from "./feeds/allowance";
export { FEED_ID, FEED_LIST_ROW, FeedList, MARK_PREFIX, STREAM_PREFIX } from "./feeds/feed-list";
export type { Feed, FeedDefinition } from "./feeds/feed-list";
export { NOTES_ROW, divideNotes } from "./feeds/changes";
export { UNKNOWN_EVENT } from "./feeds/captured-changes";
export type { ValueTexts } from "./feeds/captured-changes";
export type { Backlogs } from "./feeds/group-feeds";
export type { BarrierFinding, Outbox, OutboxRange } from "./feeds/outbox";
export { decodeRecord, recordRange } from "./feeds/outbox-rows";
export type { OutboxRecord } from "./feeds/outbox-rows";
export { HeaderRow } from "./rows/header-row";
export { appliedKeyCounts } from "./long/key-counts";
export type { KeyCount } from "./long/key-counts";
export type { CarriedCommands } from "./carried-commands";
