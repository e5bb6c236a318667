// The public interface of resp/: the parser of commands, the writer of replies, and a client's side of both.
export { Arguments } from "./arguments";
export { CommandParser, ParseStatus } from "./command-parser";
export { encodeCommand, roomFor, writeArguments } from "./command-encoder";
export { floatOf, formatFloat, formatSeventeenDigits, isDecimal } from "./float-text";
export { splitInline } from "./inline-request";
export { INT64_MAX, INT64_MIN, bigIntegerOf, safeIntegerOf } from "./integer-text";
export { DEFAULT_LIMITS } from "./limits";
export type { ParserLimits } from "./limits";
export { OutputBlock, OutputBlockPool } from "./output-blocks";
export { ReplyParser } from "./reply-parser";
export { PushReply, ReplyError, TypedReply } from "./reply-values";
export type { Reply } from "./reply-values";
export { ReplyCounter } from "./reply-counter";
export { ReplyWriter } from "./reply-writer";
