// The door of transactions/: coordinator and participant of transactions over several groups.
export { AllKeysLock } from "./coordinator/all-keys-lock";
export type { LockEvent } from "./coordinator/all-keys-lock";
export { Coordinator, Transaction } from "./coordinator/coordinator";
export type { CoordinatorOptions } from "./coordinator/coordinator";
export type { FoundKey, PopQuestions } from "./coordinator/pop-questions";
export type { AttemptEnd } from "./coordinator/transaction-attempt";
export type { DividedCommands, TransactionCommand, TransactionEnd } from "./coordinator/transaction-command";
export { TransactionRouter } from "./coordinator/transaction-router";
export { WatchedKeys } from "./coordinator/watched-keys";
export type { Effect } from "./effects";
export { CopiedRecords } from "./group/copied-records";
export type { UnendedTransaction } from "./group/copied-records";
export { Overtaking } from "./group/overtaking";
export { Participant } from "./group/participant";
export { partnersOf, takesPart } from "./group/records";
export type {
  CommitMark,
  RowRange,
  TransactionAnswer,
  TransactionKey,
  TransactionOutcome,
  TransactionRequest,
  TransactionTransport,
} from "./protocol";
export { keyOfRow, rowOfKey } from "./transaction-keys";
export { rowInDatabase } from "./effects";
export { isSharedRow } from "./coordinator/group-effects";
