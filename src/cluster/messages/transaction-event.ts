// Requests and answers of transactions over several groups, as protobuf. A received message has the fields of all kinds.
import type { Reader, Writer } from "protobufjs/minimal";
import type { ByteString } from "../../base/primitives/index";
import type { Attempt, HlcTime } from "../../database/kv/index";
import type {
  CommitMark,
  RowRange,
  TransactionAnswer,
  TransactionKey,
  TransactionRequest,
} from "../../database/transactions/index";
import {
  MessageFormat,
  binary,
  choice,
  converted,
  flag,
  integer,
  maybe,
  nested,
  optional,
  repeated,
  text,
} from "./message-format";
import type { Field } from "./message-format";

type Page = Extract<TransactionAnswer, { kind: "rows" }>["ranges"][number];

/** Every field that any kind of a message has. */
type AllFields<Kinds> = {
  readonly [Name in Kinds extends unknown ? keyof Kinds : never]: Kinds extends unknown
    ? Required<Kinds>[Name & keyof Kinds]
    : never;
};

/** The names of the enums' values, in the order of their numbers. */
const REQUESTS = [
  "outcome",
  "read",
  "confirm",
  "prepare",
  "commit",
  "abort",
  "finish",
  "state",
  "await",
  "optimisticRead",
  "find",
] as const;
const ANSWERS = ["unanswered", "rows", "done", "refused", "outcome", "notLeader", "headers"] as const;
const OUTCOMES = ["unknown", "committed", "aborted", "undecided"] as const;

type TransactionRequestFields = AllFields<TransactionRequest>;
type TransactionAnswerFields = AllFields<TransactionAnswer>;

/** A request to the leader of `group`, or the answer to the request with this id. */
type Event<Request, Answer> =
  | { readonly kind: "request"; readonly id: number; readonly group: number; readonly request: Request }
  | { readonly kind: "answer"; readonly id: number; readonly answer: Answer };
export type TransactionEvent = Event<TransactionRequestFields, TransactionAnswerFields>;

/** An event as it is sent: its message has only the fields of its kind. */
export type SentTransactionEvent = Event<Partial<TransactionRequestFields>, Partial<TransactionAnswerFields>>;

const HLC_TIME = new MessageFormat<HlcTime>({ ms: integer(1), counter: integer(2) });
const ATTEMPT = new MessageFormat<Attempt>({
  started: nested(1, HLC_TIME),
  node: integer(2),
  process: integer(3),
  number: integer(4),
  age: nested(5, HLC_TIME),
});
const MARK = new MessageFormat<CommitMark>({ term: integer(1), sequence: integer(2) });
const KEY = new MessageFormat<TransactionKey>({ database: integer(1), userKey: text(2) });
const RANGE = new MessageFormat<RowRange>({
  lower: text(1),
  upper: text(2),
  maxRows: integer(3),
  maxBytes: integer(4),
  reverse: flag(5),
  valuePrefixBytes: integer(6),
});
const REQUEST = new MessageFormat<TransactionRequestFields>({
  kind: choice(1, REQUESTS),
  attempt: nested(2, ATTEMPT),
  hasRead: flag(3),
  locks: flag(4),
  keys: repeated(nested(5, KEY)),
  rows: repeated(text(6)),
  ranges: repeated(nested(7, RANGE)),
  participants: repeated(integer(8)),
  clock: nested(9, HLC_TIME),
  judgedMs: integer(10),
  effects: binary(11),
  isCommitted: flag(12),
  isTentative: flag(13),
  locksAll: flag(14),
  valueType: integer(15),
  consumerGroup: optional(text(16)),
  since: nested(17, MARK),
  isWatch: flag(18),
  isRemembered: flag(19),
  time: maybe(20, HLC_TIME),
  isBlind: flag(21),
  commands: binary(22),
  isPop: flag(23),
});
const ROW = new MessageFormat({ value: optional(text(1)) });
const PAGE = new MessageFormat<Page>({ keys: repeated(text(1)), values: repeated(text(2)), isDone: flag(3) });
const ANSWER = new MessageFormat<TransactionAnswerFields>({
  kind: choice(1, ANSWERS),
  clock: nested(2, HLC_TIME),
  floor: nested(3, HLC_TIME),
  headers: repeated(row(4)),
  rows: repeated(row(5)),
  ranges: repeated(nested(6, PAGE)),
  outcome: choice(7, OUTCOMES),
  readyKey: optional(text(8)),
  mark: nested(9, MARK),
  isTentative: flag(10),
  time: maybe(11, HLC_TIME),
  index: integer(12),
  replies: binary(13),
  hasEffects: flag(14),
  validUntilMs: integer(15),
});

/** A row that may be missing. */
function row(number: number): Field<ByteString | null> {
  return converted(
    nested(number, ROW),
    (value: ByteString | null) => ({ value }),
    ({ value }) => value,
  );
}

const EVENT = new MessageFormat({
  id: integer(1),
  group: integer(2),
  request: maybe(3, REQUEST),
  answer: maybe(4, ANSWER),
});

/** The format skips the fields that a message does not have. */
export function writeTransactionEvent(writer: Writer, event: SentTransactionEvent): void {
  EVENT.write(writer, event as TransactionEvent);
}

export function readTransactionEvent(reader: Reader): TransactionEvent {
  const { id, group, request, answer } = EVENT.read(reader);
  if (request !== undefined) return { kind: "request", id, group, request };
  if (answer !== undefined) return { kind: "answer", id, answer };
  throw new RangeError("a transaction event is of no known kind");
}
