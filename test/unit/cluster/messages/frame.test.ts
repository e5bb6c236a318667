// Frames as bytes: examples that must never change, and a comparison with the schema in peer.proto.
import { readFileSync } from "node:fs";
import * as path from "node:path";
import * as fc from "fast-check";
import * as protobuf from "protobufjs";
import {
  decodeFrame,
  encodeEvents,
  encodeHello,
  encodePart,
  encodeRaftBatch,
  encodeTransactions,
} from "../../../../src/cluster/messages/index";
import type { CommandEvent, SentTransactionEvent } from "../../../../src/cluster/messages/index";
import { Message } from "../../../../src/raft/core/index";

const SCHEMA = path.join(__dirname, "../../../../../src/proto/peer.proto");
const FRAME = protobuf.parse(readFileSync(SCHEMA, "utf8")).root.lookupType("basalt.peer.v1.Frame");

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(/\s/g, ""), "hex");

/** The frame as protobufjs reads it with the schema. */
function bySchema(frame: Buffer): unknown {
  return FRAME.toObject(FRAME.decode(frame), { longs: Number, enums: String });
}

const client = { node: 2, process: 300, connection: 9 };
const request = {
  client,
  database: 1,
  protocol: 3,
  watched: "dropped",
  prelude: Buffer.from("P"),
  preludeCommands: 2,
  command: Buffer.from("C"),
  count: 3,
  number: 5,
  isFirst: true,
  hasWaited: true,
} as const;

function vote(): Message {
  const message = new Message(5, 2);
  Object.assign(message, { from: 1, term: 300, logTerm: 2, index: 128, commit: 3, vote: 4, reject: true });
  Object.assign(message, { rejectHint: 5, context: Buffer.from("x"), stamp: 1.5 });
  message.entries = [
    { term: 1, index: 2, type: 0, data: Buffer.from("ab") },
    { term: 1, index: 3, type: 2, data: null },
  ];
  return message;
}

const HELLO = {
  highestLevel: 0,
  clusterLevel: 0,
  formatVersion: 1,
  clusterId: "c1",
  from: 2,
  to: 1,
  secret: "s",
  incarnation: 300,
  address: "a:",
  redisAddress: "r:",
  lastIndex: 9,
  otherLogs: [],
  histories: [],
} as const;

const OFFER = {
  sentMs: 1.5,
  echoMs: 0,
  wallMs: 0,
  messages: [],
  snapshot: {
    kind: "offer",
    group: 1,
    id: 300,
    round: 2,
    term: 3,
    position: 4,
    configuration: Buffer.from("ab"),
    bytes: Buffer.from("def"),
  },
} as const;

const PULSE = {
  sentMs: 1.5,
  echoMs: 0,
  wallMs: 0,
  messages: [],
  pulse: {
    list: 300,
    groups: [
      { group: 4, term: 2 },
      { group: 5, term: 300 },
    ],
  },
} as const;

const PULSE_ANSWER = {
  sentMs: 1.5,
  echoMs: 0,
  wallMs: 0,
  messages: [],
  pulseAnswer: { pulseMs: 1.5, hasList: true, exceptions: [5, 300] },
} as const;

describe("golden bytes", () => {
  test("hello", () => {
    const hello = { ...HELLO, lane: "bulk" } as const;
    const bytes = hex(
      "0a 1c  08 01  12 02 6331  18 02  20 01  28 02  32 01 73  38 ac02  42 02 613a  4a 02 723a  50 09",
    );
    expect(encodeHello(hello)).toEqual(bytes);
    expect(decodeFrame(bytes).hello).toEqual(hello);
  });

  test("a hello of a node with several groups", () => {
    const hello = {
      ...HELLO,
      lane: "bulk",
      otherLogs: [{ group: 2, lastIndex: 300, generation: 7 }],
    } as const;
    const bytes = hex(
      "0a 25  08 01  12 02 6331  18 02  20 01  28 02  32 01 73  38 ac02  42 02 613a  4a 02 723a  50 09  5a 07 0802 10ac02 1807",
    );
    expect(encodeHello(hello)).toEqual(bytes);
    expect(decodeFrame(bytes).hello).toEqual(hello);
  });

  test("a hello with committed entries", () => {
    const histories = [{ group: 2, milestones: [{ index: 300, term: 5, ms: 7 }], uncommitted: undefined }];
    const bytes = encodeHello({ ...HELLO, lane: "bulk", histories });
    expect(bytes.toString("hex")).toMatch(/b2010b0802120708ac0210051807$/);
    expect(decodeFrame(bytes).hello?.histories).toEqual(histories);
  });

  test("a hello with an entry that is not known as committed", () => {
    const histories = [{ group: 2, milestones: [], uncommitted: { index: 300, term: 5, ms: 7 } }];
    const bytes = encodeHello({ ...HELLO, lane: "bulk", histories });
    expect(bytes.toString("hex")).toMatch(/b2010b08021a0708ac0210051807$/);
    expect(decodeFrame(bytes).hello?.histories).toEqual(histories);
  });

  test("a hello with levels", () => {
    const hello = { ...HELLO, lane: "bulk", highestLevel: 2, clusterLevel: 1 } as const;
    const bytes = hex(
      "0a 20  08 01  12 02 6331  18 02  20 01  28 02  32 01 73  38 ac02  42 02 613a  4a 02 723a  50 09  60 02  68 01",
    );
    expect(encodeHello(hello)).toEqual(bytes);
    expect(decodeFrame(bytes).hello).toEqual(hello);
  });

  test("a Raft batch", () => {
    const batch = { sentMs: 1.5, echoMs: 0, wallMs: 2, messages: [{ group: 1, message: vote() }] };
    const bytes = hex(`
      11 000000000000f83f  21 0000000000000040
      2a 36  08 01  10 05  18 02  20 01  28 ac02  30 02  38 8001  40 03  48 04  50 01  58 05
        62 08  08 01  10 02  22 02 6162
        62 06  08 01  10 03  18 02
        6a 01 78  71 000000000000f83f`);
    expect(encodeRaftBatch(batch).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes)).toMatchObject(batch);
  });

  test("a pulse with its list, and without", () => {
    const bytes = hex("11 000000000000f83f  5a 12  08 ac02  10 01  1a 04 0804 1002  1a 05 0805 10ac02");
    expect(encodeRaftBatch(PULSE).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes)).toMatchObject(PULSE);
    const short = hex("11 000000000000f83f  5a 03  08 ac02");
    const known = { ...PULSE, pulse: { list: 300, groups: undefined } };
    expect(encodeRaftBatch(known).toString("hex")).toEqual(short.toString("hex"));
    expect(decodeFrame(short)).toMatchObject(known);
  });

  test("the answer to a pulse", () => {
    const bytes = hex("11 000000000000f83f  62 10  09 000000000000f83f  10 01  18 05  18 ac02");
    expect(encodeRaftBatch(PULSE_ANSWER).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes)).toMatchObject(PULSE_ANSWER);
  });

  test("a node's time", () => {
    const bytes = hex("11 000000000000f83f  71 0000000000000040");
    const batch = { sentMs: 1.5, echoMs: 0, wallMs: 0, messages: [], timeMs: 2 };
    expect(encodeRaftBatch(batch).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes)).toMatchObject(batch);
  });

  test("a part of a snapshot", () => {
    const bytes = hex(
      "11 000000000000f83f  4a 16  08 01  10 01  18 ac02  20 02  28 03  30 04  3a 02 6162  42 03 646566",
    );
    expect(encodeRaftBatch(OFFER).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes)).toMatchObject(OFFER);
  });

  test("command events", () => {
    const events: CommandEvent[] = [
      { kind: "request", id: 7, request },
      {
        kind: "answer",
        id: 8,
        answer: { kind: "answered", reply: Buffer.from("+OK"), database: 1, replies: 1 },
      },
      { kind: "answer", id: 9, answer: { kind: "unknown" } },
      { kind: "released", client },
      { kind: "broadcast", message: Buffer.from("hi") },
    ];
    const bytes = hex(`
      32 23  08 07  12 1f  0a 07  08 02  10 ac02  18 09  10 01  18 03  20 02  2a 01 50  30 02  3a 01 43  40 03  48 05  50 01  70 01
      32 0f  08 08  1a 0b  08 01  12 03 2b4f4b  18 01  20 01
      32 04  08 09  1a 00
      32 09  22 07  08 02  10 ac02  18 09
      32 04  2a 02 6869`);
    expect(encodeEvents(events).toString("hex")).toEqual(bytes.toString("hex"));
    expect(decodeFrame(bytes).events).toEqual(events);
  });
});

const attempt = {
  started: { ms: 300, counter: 1 },
  node: 2,
  process: 3,
  number: 4,
  age: { ms: 5, counter: 0 },
};
const range = { lower: "a", upper: "\xff", maxRows: 7, maxBytes: 300, reverse: true, valuePrefixBytes: 7 };
const TRANSACTIONS = [
  {
    kind: "request",
    id: 7,
    group: 2,
    request: {
      kind: "read",
      attempt,
      hasRead: true,
      keys: [{ database: 1, userKey: "k" }],
      rows: ["", "r"],
      ranges: [range],
      locks: true,
    },
  },
  {
    kind: "request",
    id: 8,
    group: 1,
    request: {
      kind: "prepare",
      attempt,
      participants: [1, 2],
      clock: { ms: 9, counter: 0 },
      effects: Buffer.from("e"),
      hasRead: false,
      judgedMs: 6,
    },
  },
  {
    kind: "answer",
    id: 7,
    answer: {
      kind: "rows",
      clock: { ms: 9, counter: 1 },
      headers: [null, ""],
      rows: ["v"],
      ranges: [{ keys: ["a"], values: ["\xe4"], isDone: true }],
    },
  },
  { kind: "answer", id: 8, answer: { kind: "outcome", outcome: "aborted" } },
] as const satisfies readonly SentTransactionEvent[];

test("the messages of transactions survive, and the schema describes them", () => {
  const frame = encodeTransactions(TRANSACTIONS, 10);
  expect(frame.toString("hex")).toBe(
    hex(`
      52 3c  08 07  10 02  1a 36  08 01  12 11  0a 05 08ac021001  10 02  18 03  20 04  2a 02 0805  18 01  20 01
        2a 05 0801 12016b  32 00  32 01 72  3a 0f  0a 01 61  12 01 ff  18 07  20 ac02  28 01  30 07
      52 28  08 08  10 01  1a 22  08 03  12 11  0a 05 08ac021001  10 02  18 03  20 04  2a 02 0805
        40 01  40 02  4a 02 0809  50 06  5a 01 65
      52 21  08 07  22 1d  08 01  12 04 08091001  22 00  22 02 0a00  2a 03 0a0176  32 08  0a 01 61  12 01 e4  18 01
      52 08  08 08  22 04  08 04  38 02`).toString("hex"),
  );
  expect(decodeFrame(frame).transactions).toMatchObject(TRANSACTIONS);
  const { transactions } = bySchema(frame) as { readonly transactions: readonly unknown[] };
  expect(transactions[0]).toMatchObject({
    id: 7,
    group: 2,
    request: { kind: "READ", keys: [{ database: 1, userKey: Buffer.from("k") }], locks: true, hasRead: true },
  });
  expect(transactions[1]).toMatchObject({
    request: { kind: "PREPARE", participants: [1, 2], effects: Buffer.from("e"), judgedMs: 6 },
  });
  expect(transactions[2]).toMatchObject({
    answer: { kind: "ROWS", headers: [{}, { value: Buffer.alloc(0) }], ranges: [{ isDone: true }] },
  });
  expect(transactions[3]).toEqual({ id: 8, answer: { kind: "OUTCOME", outcome: "ABORTED" } });
});

test("commit times and remembered outcomes survive, and a message without a time has none", () => {
  const time = { ms: 9, counter: 2 };
  const events = [
    {
      kind: "request",
      id: 1,
      group: 1,
      request: { kind: "commit", time, isRemembered: true, isBlind: true },
    },
    { kind: "answer", id: 1, answer: { kind: "done", time, index: 5 } },
  ] as const satisfies readonly SentTransactionEvent[];
  const frame = encodeTransactions(events, 10);
  expect(frame).toEqual(
    hex(`
      52 15  08 01  10 01  1a 0f  08 04  9801 01  a201 04 08091002  a801 01
      52 0e  08 01  22 0a  08 02  5a 04 08091002  60 05`),
  );
  expect(decodeFrame(frame).transactions).toMatchObject(events);
  expect(bySchema(frame)).toMatchObject({
    transactions: [{ request: { time, isRemembered: true, isBlind: true } }, { answer: { time, index: 5 } }],
  });
  const [, prepare] = decodeFrame(encodeTransactions(TRANSACTIONS, 10)).transactions;
  expect(prepare).toMatchObject({ request: { time: undefined, isRemembered: false } });
});

test("the schema describes what is written", () => {
  const batch = { sentMs: 1.5, echoMs: 0, wallMs: 2, messages: [{ group: 1, message: vote() }] };
  expect(bySchema(encodeRaftBatch(batch))).toEqual({
    sentMs: 1.5,
    wallMs: 2,
    messages: [
      {
        group: 1,
        type: 5,
        to: 2,
        from: 1,
        term: 300,
        logTerm: 2,
        index: 128,
        commit: 3,
        vote: 4,
        reject: true,
        rejectHint: 5,
        context: Buffer.from("x"),
        stamp: 1.5,
        entries: [
          { term: 1, index: 2, data: Buffer.from("ab") },
          { term: 1, index: 3, type: 2 },
        ],
      },
    ],
  });
  expect(bySchema(encodeRaftBatch(OFFER))).toEqual({
    sentMs: 1.5,
    snapshot: { ...OFFER.snapshot, kind: "OFFER" },
  });
  const hello = {
    ...HELLO,
    highestLevel: 2,
    clusterLevel: 1,
    lane: "commands",
    histories: [
      { group: 2, milestones: [{ index: 300, term: 5, ms: 7 }], uncommitted: { index: 301, term: 5, ms: 8 } },
    ],
    otherLogs: [{ group: 2, lastIndex: 300, generation: 7 }],
  } as const;
  expect(bySchema(encodeRaftBatch(PULSE))).toEqual({
    sentMs: 1.5,
    pulse: { ...PULSE.pulse, hasGroups: true },
  });
  expect(bySchema(encodeRaftBatch(PULSE_ANSWER))).toEqual({
    sentMs: 1.5,
    pulseAnswer: PULSE_ANSWER.pulseAnswer,
  });
  expect(bySchema(encodeHello(hello))).toEqual({ hello: { ...hello, lane: "COMMANDS" } });
  expect(bySchema(encodeEvents([{ kind: "request", id: 7, request }]))).toEqual({
    events: [{ id: 7, request: { ...request, watched: "DROPPED" } }],
  });
  const ofUser = { kind: "request", id: 7, request: { ...request, user: "ad\xe4", author: "x" } } as const;
  expect(decodeFrame(encodeEvents([ofUser])).events).toEqual([ofUser]);
  expect(bySchema(encodeEvents([ofUser]))).toEqual({
    events: [
      {
        id: 7,
        request: {
          ...request,
          watched: "DROPPED",
          user: Buffer.from("ad\xe4", "latin1"),
          author: Buffer.from("x"),
        },
      },
    ],
  });
  const answer = { kind: "answered", reply: Buffer.from("+OK"), database: 1, replies: 1 } as const;
  expect(
    bySchema(
      encodeEvents([
        { kind: "answer", id: 8, answer },
        { kind: "answer", id: 9, answer: { kind: "stateLost" } },
        { kind: "released", client },
      ]),
    ),
  ).toEqual({
    events: [
      { id: 8, answer: { outcome: "ANSWERED", reply: Buffer.from("+OK"), database: 1, replies: 1 } },
      { id: 9, answer: { outcome: "STATE_LOST" } },
      { released: client },
    ],
  });
  expect(bySchema(encodePart(Buffer.from("a"), false))).toEqual({ part: Buffer.from("a") });
  expect(bySchema(encodePart(Buffer.from("b"), true))).toEqual({ lastPart: Buffer.from("b") });
});

test("all messages survive, and so do frames that protobufjs has written with the schema", async () => {
  const integer = fc.oneof(fc.nat(300), fc.maxSafeNat());
  const bytes = fc.option(fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array)));
  const entry = fc.record({ term: integer, index: integer, type: fc.constantFrom(0, 1, 2), data: bytes });
  const message = fc
    .record({
      type: fc.nat(23),
      to: integer,
      from: integer,
      term: integer,
      logTerm: integer,
      index: integer,
      commit: integer,
      vote: integer,
      reject: fc.boolean(),
      rejectHint: integer,
      entries: fc.array(entry, { maxLength: 3 }),
      context: bytes,
      stamp: fc.double({ min: 0, max: 1e15, noNaN: true }).map((stamp) => stamp + 0),
    })
    .map((fields) => Object.assign(new Message(0, 0), fields));
  const grouped = fc.record({ group: integer, message });
  await fc.assert(
    fc.property(fc.array(grouped, { maxLength: 3 }), (messages) => {
      const frame = encodeRaftBatch({ sentMs: 1, echoMs: 2, wallMs: 3, messages });
      expect(decodeFrame(frame).messages).toEqual(messages);
      const rewritten = FRAME.encode(FRAME.decode(frame)).finish() as Buffer;
      expect(decodeFrame(rewritten).messages).toEqual(messages);
    }),
  );
});

test("unknown fields are skipped, and broken frames are refused", () => {
  const frame = encodeRaftBatch({
    sentMs: 1,
    echoMs: 2,
    wallMs: 3,
    messages: [{ group: 1, message: vote() }],
  });
  const unknown = hex("a2 06 03 616263  a8 06 05");
  expect(decodeFrame(Buffer.concat([unknown, frame, unknown]))).toEqual(decodeFrame(frame));
  for (let length = 28; length < frame.length; length++) {
    expect(() => decodeFrame(frame.subarray(0, length))).toThrow();
  }
  // Term 2^53, which a JavaScript number cannot hold exactly.
  expect(() => decodeFrame(hex("2a 09  28 8080808080808010"))).toThrow(/larger than 2\^53/);
  expect(() => decodeFrame(hex("32 02  08 01"))).toThrow(/no known kind/);
});
