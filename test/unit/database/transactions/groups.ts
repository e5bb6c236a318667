// Several groups, each with one evaluator and its participant in transactions. The test is the coordinator: it writes the messages
// by hand. Messages between the groups wait until the test delivers them, or loses them. This file holds no test.
import type { ByteString } from "../../../../src/base/primitives/index";
import type { CarriedCommands, Evaluator, Session } from "../../../../src/database/kv/index";
import { notReady } from "../../../../src/database/kv/index";
import { encodeEffects } from "../../../../src/database/transactions/effects";
import type { Effect } from "../../../../src/database/transactions/effects";
import { Participant } from "../../../../src/database/transactions/group/participant";
import type {
  Attempt,
  AwaitRequest,
  PrepareRequest,
  ReadRequest,
  TransactionAnswer,
  TransactionKey,
  TransactionOutcome,
  TransactionRequest,
} from "../../../../src/database/transactions/protocol";
import { ValueEncoding, ValueType, encodeValueHeader, headerKey } from "../../../../src/storage/engine/index";
import { KvNode } from "../kv/kv-node";
import type { KvNodeOptions } from "../kv/kv-node";

export interface Message {
  readonly group: number;
  readonly request: TransactionRequest;
  readonly done: (outcome: TransactionOutcome) => void;
}

/** The answers of a group so far. */
export interface Asked {
  answer: TransactionAnswer | undefined;
}

/** A command of two words: "get k", "append k", which adds an x, or "time k". Each replies with the old value, the last one with the time. */
function carried({ session }: Evaluator, text: string): CarriedCommands {
  const [name, userKey] = text.split(" ") as [string, string];
  return {
    keys: keysOf(userKey),
    run() {
      const database = session.database(0);
      const header = session.header(database, userKey);
      if (header === notReady) return notReady;
      const old = header?.rest ?? "-";
      const [key, value] = [Buffer.from(userKey), Buffer.from(`${old}x`)];
      if (name === "append") session.putInlineString(database, key, 0, key.length, value, 0, value.length, 0);
      return Buffer.from(name === "time" ? String(session.nowMs) : old);
    },
  };
}

export class Groups {
  readonly nodes = new Map<number, KvNode>();
  readonly participants = new Map<number, Participant>();
  /** Set this to false to release all slots. */
  ownsSlots = true;
  readonly removed = new Set<number>();
  /** Messages between the groups that are under way. */
  messages: Message[] = [];

  constructor(
    count: number,
    private readonly options: KvNodeOptions = {},
  ) {
    for (let group = 1; group <= count; group++) this.open(group, {});
  }

  node(group: number): KvNode {
    return this.nodes.get(group)!;
  }

  private open(group: number, options: KvNodeOptions): void {
    const created = (node: KvNode): void => {
      const { evaluator, storage, clock, scheduler } = node;
      const participant = new Participant(evaluator, {
        group,
        storage,
        clock,
        scheduler,
        transport: {
          request: (_node, to, request, done) => void this.messages.push({ group: to, request, done }),
        },
        leaderOf: (other) => (this.node(other).evaluator.available ? 1 : 0),
        owns: () => this.ownsSlots,
        isRemoved: (other) => this.removed.has(other),
      });
      evaluator.decodeCommands = (encoded) => carried(evaluator, encoded.toString());
      this.nodes.set(group, node);
      this.participants.set(group, participant);
    };
    new KvNode({ ...this.options, ...options, group, created });
  }

  /** The leader of a group dies, and another one takes over with everything that was committed. */
  replaceLeader(group: number): void {
    const node = this.node(group);
    node.evaluator.leadership.following();
    node.group.cut(node.committedIndex + 1);
    node.lead(node.group.term + 1);
  }

  ask(group: number, request: TransactionRequest): Asked {
    const asked: Asked = { answer: undefined };
    this.participants.get(group)!.serve(request, (answer) => {
      asked.answer = answer;
    });
    return asked;
  }

  /** Commits and applies everything in all groups. Messages between them stay under way. */
  settle(): void {
    for (let round = 0; round < 3; round++) for (const node of this.nodes.values()) node.settle();
  }

  /** Settles and delivers until nothing is under way. */
  deliver(): void {
    for (this.settle(); this.messages.length > 0; this.settle()) {
      for (const { group, request, done } of this.messages.splice(0))
        this.participants.get(group)!.serve(request, done);
    }
  }

  /** Lets time pass, so that groups ask about silent transactions. */
  pass(ms: number): void {
    for (const node of this.nodes.values()) {
      node.clock.wall += ms;
      node.clock.monotonic += ms;
      node.scheduler.pass(ms);
    }
  }

  /** Asks and commits. Fails if there is no answer. */
  answerTo(group: number, request: TransactionRequest): TransactionAnswer {
    const asked = this.ask(group, request);
    this.settle();
    if (asked.answer === undefined) throw new Error(`group ${group} has not answered "${request.kind}"`);
    return asked.answer;
  }

  /** The result of a read by a client: the value of a string, null if there is none, or "waits" if the key is locked. */
  read(group: number, key: ByteString): ByteString | null {
    const { evaluator } = this.node(group);
    const session = evaluator.beginCommitted();
    const header = session.header(session.database(0), key);
    evaluator.abandon();
    if (header === notReady) return "waits";
    return header === null ? null : header.rest;
  }

  /** A client's write in one group. Returns false if it has to wait. */
  set(group: number, key: ByteString, value: ByteString, expiryMs = 0): boolean {
    const { evaluator } = this.node(group);
    const session = evaluator.beginLatest();
    const database = session.database(0);
    if (session.beforePut(database, key) === notReady) {
      evaluator.abandon();
      return false;
    }
    session.putHeader(database, key, inline(session, value, expiryMs));
    evaluator.finish();
    return true;
  }
}

function inline(session: Session, value: ByteString, expiryMs: number): Parameters<Session["putHeader"]>[2] {
  const { string: type } = ValueType;
  const { inline: encoding } = ValueEncoding;
  return { type, encoding, expiryMs, ...session.newVersion(), length: value.length, rest: value };
}

// ── Messages ────────────────────────────────────────────────────────────────────────────────────────────────────────

export const START_MS = 1_700_000_000_000;

export function attemptOf(number: number, startedMs = START_MS + number): Attempt {
  const started = { ms: startedMs, counter: 0 };
  return { started, node: 9, process: 77, number, age: started };
}

export function keysOf(...userKeys: ByteString[]): TransactionKey[] {
  return userKeys.map((userKey) => ({ database: 0, userKey }));
}

export function reading(attempt: Attempt, ...userKeys: ByteString[]): ReadRequest {
  const keys = keysOf(...userKeys);
  return {
    kind: "read",
    attempt,
    hasRead: false,
    keys,
    rows: [],
    ranges: [],
    locks: false,
    locksAll: false,
    isTentative: false,
    isWatch: false,
  };
}

/** A command that has found no string in these keys waits for one. */
export function awaiting(attempt: Attempt, ...userKeys: ByteString[]): AwaitRequest {
  const valueType = ValueType.string;
  return { kind: "await", attempt, keys: keysOf(...userKeys), valueType, consumerGroup: null };
}

/** The effect of SET in logical database 0. */
export function putting(userKey: ByteString, value: ByteString): Effect {
  const header = {
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs: 0,
    versionMs: START_MS,
    versionCounter: 9,
    length: value.length,
    rest: value,
  };
  return { kind: "put", key: headerKey(0, userKey), value: encodeValueHeader(header) };
}

export function preparing(
  attempt: Attempt,
  participants: readonly number[],
  effects: readonly Effect[],
  changes: Partial<PrepareRequest> = {},
): PrepareRequest {
  const clock = { ms: START_MS, counter: 10 };
  const encoded = encodeEffects(effects);
  return {
    kind: "prepare",
    attempt,
    participants,
    clock,
    effects: encoded,
    hasRead: false,
    judgedMs: START_MS,
    ...changes,
  };
}
