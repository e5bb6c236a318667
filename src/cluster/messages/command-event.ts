// Forwarded commands and their answers as protobuf.
import type { Reader, Writer } from "protobufjs/minimal";
import type { ClientName, ForwardAnswer, ForwardedRequest, Ticket } from "../../database/dispatch/index";
import {
  bytes,
  nameOfValue,
  putInteger,
  readBytes,
  readInteger,
  readNested,
  readText,
  varint,
  writeTextField,
} from "./fields";

export type CommandEvent =
  | { readonly kind: "request"; readonly id: number; readonly request: ForwardedRequest }
  | { readonly kind: "answer"; readonly id: number; readonly answer: ForwardAnswer }
  | { readonly kind: "released"; readonly client: ClientName }
  /** A message between the databases (database/facade/bus/bus-message.ts). */
  | { readonly kind: "broadcast"; readonly message: Buffer };

/** The names of the enums' values, in the order of their numbers. */
const WATCHED = ["any", "kept", "dropped"] as const;
const OUTCOMES = ["unknown", "answered", "notSent", "stateLost", "severalGroups"] as const;

const EVENT = {
  id: varint(1),
  request: bytes(2),
  answer: bytes(3),
  released: bytes(4),
  broadcast: bytes(5),
} as const;
const CLIENT = { node: varint(1), process: varint(2), connection: varint(3) } as const;
const REQUEST = {
  client: bytes(1),
  database: varint(2),
  protocol: varint(3),
  watched: varint(4),
  prelude: bytes(5),
  preludeCommands: varint(6),
  command: bytes(7),
  count: varint(8),
  number: varint(9),
  isFirst: varint(10),
  user: bytes(11),
  author: bytes(12),
  readyKey: bytes(13),
  hasWaited: varint(14),
  ticket: bytes(15),
  isInquiry: varint(16),
  operation: bytes(17),
  traceparent: bytes(18),
  furtherTickets: bytes(19),
} as const;
const TICKET = {
  group: varint(1),
  term: varint(2),
  id: varint(3),
  since: varint(4),
  resolved: varint(5),
} as const;
const ANSWER = {
  outcome: varint(1),
  reply: bytes(2),
  database: varint(3),
  replies: varint(4),
  index: varint(5),
  isEarly: varint(6),
} as const;

const NO_BYTES: Buffer = Buffer.alloc(0);
const NO_CLIENT: ClientName = { node: 0, process: 0, connection: 0 };

/** The length of the commands or the reply in an event. */
export function lengthOf(event: CommandEvent): number {
  switch (event.kind) {
    case "request":
      return event.request.prelude.length + event.request.command.length;
    case "answer":
      return event.answer.kind === "answered" ? event.answer.reply.length : 0;
    case "released":
      return 0;
    case "broadcast":
      return event.message.length;
  }
}

export function writeEvent(writer: Writer, event: CommandEvent): void {
  switch (event.kind) {
    case "request":
      putInteger(writer, EVENT.id, event.id);
      writer.uint32(EVENT.request).fork();
      writeRequest(writer, event.request);
      break;
    case "answer":
      putInteger(writer, EVENT.id, event.id);
      writer.uint32(EVENT.answer).fork();
      writeAnswer(writer, event.answer);
      break;
    case "released":
      writer.uint32(EVENT.released).fork();
      writeClient(writer, event.client);
      break;
    case "broadcast":
      writer.uint32(EVENT.broadcast).bytes(event.message);
      return;
  }
  writer.ldelim();
}

function writeClient(writer: Writer, client: ClientName): void {
  putInteger(writer, CLIENT.node, client.node);
  putInteger(writer, CLIENT.process, client.process);
  putInteger(writer, CLIENT.connection, client.connection);
}

function writeRequest(writer: Writer, request: ForwardedRequest): void {
  writer.uint32(REQUEST.client).fork();
  writeClient(writer, request.client);
  writer.ldelim();
  putInteger(writer, REQUEST.database, request.database);
  putInteger(writer, REQUEST.protocol, request.protocol);
  putInteger(writer, REQUEST.watched, WATCHED.indexOf(request.watched));
  if (request.prelude.length > 0) writer.uint32(REQUEST.prelude).bytes(request.prelude);
  putInteger(writer, REQUEST.preludeCommands, request.preludeCommands);
  if (request.command.length > 0) writer.uint32(REQUEST.command).bytes(request.command);
  putInteger(writer, REQUEST.count, request.count);
  putInteger(writer, REQUEST.number, request.number);
  putInteger(writer, REQUEST.isFirst, request.isFirst ? 1 : 0);
  if (request.user !== undefined) writeTextField(writer, REQUEST.user, request.user);
  if (request.author !== undefined) writeTextField(writer, REQUEST.author, request.author);
  if (request.readyKey !== undefined) writeTextField(writer, REQUEST.readyKey, request.readyKey);
  putInteger(writer, REQUEST.hasWaited, request.hasWaited ? 1 : 0);
  if (request.ticket !== undefined) writeTicket(writer, REQUEST.ticket, request.ticket);
  if (request.isInquiry === true) putInteger(writer, REQUEST.isInquiry, 1);
  if (request.operation !== undefined) writeTextField(writer, REQUEST.operation, request.operation);
  if (request.traceparent !== undefined) writeTextField(writer, REQUEST.traceparent, request.traceparent);
  if (request.furtherTickets !== undefined)
    for (const ticket of request.furtherTickets) writeTicket(writer, REQUEST.furtherTickets, ticket);
}

function writeTicket(writer: Writer, tag: number, ticket: Ticket): void {
  writer.uint32(tag).fork();
  putInteger(writer, TICKET.group, ticket.group);
  putInteger(writer, TICKET.term, ticket.term);
  putInteger(writer, TICKET.id, ticket.id);
  putInteger(writer, TICKET.since, ticket.since);
  putInteger(writer, TICKET.resolved, ticket.resolved);
  writer.ldelim();
}

function writeAnswer(writer: Writer, answer: ForwardAnswer): void {
  putInteger(writer, ANSWER.outcome, OUTCOMES.indexOf(answer.kind));
  if (answer.kind !== "answered") return;
  if (answer.reply.length > 0) writer.uint32(ANSWER.reply).bytes(answer.reply);
  putInteger(writer, ANSWER.database, answer.database);
  putInteger(writer, ANSWER.replies, answer.replies);
  putInteger(writer, ANSWER.index, answer.index ?? 0);
  if (answer.isEarly === true) putInteger(writer, ANSWER.isEarly, 1);
}

export function readEvent(reader: Reader): CommandEvent {
  let id = 0;
  let event: CommandEvent | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case EVENT.id:
        id = readInteger(reader);
        break;
      case EVENT.request:
        event = { kind: "request", id, request: readNested(reader, readRequest) };
        break;
      case EVENT.answer:
        event = { kind: "answer", id, answer: readNested(reader, readAnswer) };
        break;
      case EVENT.released:
        event = { kind: "released", client: readNested(reader, readClient) };
        break;
      case EVENT.broadcast:
        event = { kind: "broadcast", message: readBytes(reader) };
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  if (event === undefined) throw new RangeError("a command event is of no known kind");
  // Fields may come in any order.
  return "id" in event && event.id !== id ? { ...event, id } : event;
}

function readClient(reader: Reader): ClientName {
  let node = 0;
  let processNumber = 0;
  let connection = 0;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case CLIENT.node:
        node = readInteger(reader);
        break;
      case CLIENT.process:
        processNumber = readInteger(reader);
        break;
      case CLIENT.connection:
        connection = readInteger(reader);
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return { node, process: processNumber, connection };
}

function readTicket(reader: Reader): Ticket {
  const ticket = { group: 0, term: 0, id: 0, since: 0, resolved: 0 };
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === TICKET.group) ticket.group = readInteger(reader);
    else if (tag === TICKET.term) ticket.term = readInteger(reader);
    else if (tag === TICKET.id) ticket.id = readInteger(reader);
    else if (tag === TICKET.since) ticket.since = readInteger(reader);
    else if (tag === TICKET.resolved) ticket.resolved = readInteger(reader);
    else reader.skipType(tag & 7);
  }
  return ticket;
}

function readRequest(reader: Reader): ForwardedRequest {
  // All fields exist from the start, so that all requests have one shape.
  const request: { -readonly [Name in keyof ForwardedRequest]: ForwardedRequest[Name] } = {
    client: NO_CLIENT,
    database: 0,
    protocol: 2,
    watched: "any",
    prelude: NO_BYTES,
    preludeCommands: 0,
    command: NO_BYTES,
    count: 0,
    number: 0,
    isFirst: false,
    user: undefined,
    author: undefined,
    readyKey: undefined,
    hasWaited: false,
    ticket: undefined,
    isInquiry: undefined,
    operation: undefined,
    traceparent: undefined,
    furtherTickets: undefined,
  };
  let protocol = 0;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case REQUEST.client:
        request.client = readNested(reader, readClient);
        break;
      case REQUEST.database:
        request.database = readInteger(reader);
        break;
      case REQUEST.protocol:
        protocol = readInteger(reader);
        break;
      case REQUEST.watched:
        request.watched = nameOfValue(WATCHED, readInteger(reader));
        break;
      case REQUEST.prelude:
        request.prelude = readBytes(reader);
        break;
      case REQUEST.preludeCommands:
        request.preludeCommands = readInteger(reader);
        break;
      case REQUEST.command:
        request.command = readBytes(reader);
        break;
      case REQUEST.count:
        request.count = readInteger(reader);
        break;
      case REQUEST.number:
        request.number = readInteger(reader);
        break;
      case REQUEST.isFirst:
        request.isFirst = readInteger(reader) !== 0;
        break;
      case REQUEST.user:
        request.user = readText(reader);
        break;
      case REQUEST.author:
        request.author = readText(reader);
        break;
      case REQUEST.readyKey:
        request.readyKey = readText(reader);
        break;
      case REQUEST.hasWaited:
        request.hasWaited = readInteger(reader) !== 0;
        break;
      case REQUEST.ticket:
        request.ticket = readNested(reader, readTicket);
        break;
      case REQUEST.furtherTickets:
        request.furtherTickets ??= [];
        request.furtherTickets.push(readNested(reader, readTicket));
        break;
      case REQUEST.isInquiry:
        request.isInquiry = readInteger(reader) !== 0 || undefined;
        break;
      case REQUEST.operation:
        request.operation = readText(reader);
        break;
      case REQUEST.traceparent:
        request.traceparent = readText(reader);
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  if (protocol !== 2 && protocol !== 3) throw new RangeError(`there is no Redis protocol ${protocol}`);
  request.protocol = protocol;
  return request;
}

function readAnswer(reader: Reader): ForwardAnswer {
  let outcome = 0;
  let reply = NO_BYTES;
  let database = 0;
  let replies = 0;
  let index: number | undefined;
  let isEarly: true | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case ANSWER.outcome:
        outcome = readInteger(reader);
        break;
      case ANSWER.reply:
        reply = readBytes(reader);
        break;
      case ANSWER.database:
        database = readInteger(reader);
        break;
      case ANSWER.replies:
        replies = readInteger(reader);
        break;
      case ANSWER.index:
        // As in all of protobuf, 0 is the same as no value.
        index = readInteger(reader) || undefined;
        break;
      case ANSWER.isEarly:
        isEarly = readInteger(reader) !== 0 || undefined;
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  const kind = nameOfValue(OUTCOMES, outcome);
  return kind === "answered" ? { kind, reply, replies, database, index, isEarly } : { kind };
}
