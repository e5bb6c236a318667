// Tests a reply stream whose replies wait for batches of several groups: they leave in order, each when it is true, and the
// loss of one group replaces only the replies that waited for that group.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import type { ReleaseSource, ReleaseWaiter } from "../../../../../src/database/kv/index";
import { ReplyStream } from "../../../../../src/protocols/redis/path/replies/reply-stream";
import { ERR_NOT_PROPOSED, ERR_UNKNOWN_OUTCOME } from "../../../../../src/protocols/redis/dispatch-errors";
import { Command } from "../../../../../src/protocols/redis/table/command";
import { OutputBlockPool } from "../../../../../src/formats/resp/index";
import { TestClock } from "../../../database/kv/kv-node";
import { TestSocket } from "../connection-node";

const GET = new Command({
  name: "get",
  arity: 2,
  flags: ["readonly"],
  keys: [1, 1, 1],
  categories: [],
  group: "string",
  function: { kind: "local", run: () => undefined },
});

/** The batches of a group. `open` is the one that collects effects. */
class Group implements ReleaseSource {
  releasedSequence = 0;
  open = 1;
  private waiters: { readonly sequence: number; readonly waiter: ReleaseWaiter }[] = [];

  waitFor(sequence: number, waiter: ReleaseWaiter): void {
    this.waiters.push({ sequence, waiter });
  }

  release(upTo: number): void {
    this.releasedSequence = upTo;
    this.open = Math.max(this.open, upTo + 1);
    const ready = this.waiters.filter(({ sequence }) => sequence <= upTo);
    this.waiters = this.waiters.filter(({ sequence }) => sequence > upTo);
    for (const { waiter } of ready) waiter.released();
  }

  /** Loses everything that is not released. The open batch was not proposed. */
  lose(): void {
    for (const { waiter } of this.waiters.splice(0)) waiter.lost(this.releasedSequence + 1, this.open, this);
    this.releasedSequence = this.open++;
  }
}

class Stream {
  readonly groups = [new Group(), new Group(), new Group()] as const;
  private readonly socket: TestSocket;
  readonly replies: ReplyStream;
  statesLost = 0;

  constructor() {
    const pool = new OutputBlockPool();
    this.socket = new TestSocket(pool);
    this.replies = new ReplyStream(
      {
        clock: new TestClock(),
        pool,
        origin: { peer: this.socket, write: (block) => this.socket.write(block) },
        roomMade: () => undefined,
        brokenOff: () => undefined,
        stateLost: () => void this.statesLost++,
        lost: () => undefined,
      },
      this.groups[0],
    );
  }

  answer(text: string, source: Group, sequence: number, changesClient = false): void {
    this.replies.source = source;
    this.replies.beginReply();
    this.replies.writer.simple(text);
    this.replies.answered(GET, sequence, 0, changesClient);
    this.replies.settle();
    this.replies.send();
  }

  push(text: string, source: Group, sequence: number): void {
    this.replies.push(Buffer.from(`+${text}\r\n`), sequence === 0 ? undefined : { source, sequence });
    this.replies.send();
  }

  taken(): string[] {
    const lines = Buffer.concat(this.socket.received.splice(0)).toString("latin1").split("\r\n");
    return lines.slice(0, -1).map((line) => line.slice(1));
  }
}

test("replies to commands of different groups leave in the order of the commands", () => {
  const stream = new Stream();
  const [a, b] = stream.groups;
  stream.answer("a1", a, 1);
  stream.answer("b1", b, 1);
  stream.answer("b nothing", b, 0);
  stream.answer("a nothing", a, 0);
  b.release(1);
  expect(stream.taken()).toEqual([]);
  a.release(1);
  expect(stream.taken()).toEqual(["a1", "b1", "b nothing", "a nothing"]);
  expect(stream.replies.isUngated).toBe(true);
});

test("losing a group replaces only the replies that waited for it", () => {
  const stream = new Stream();
  const [a, b] = stream.groups;
  stream.answer("a1", a, 1);
  stream.answer("b1", b, 1, true);
  stream.push("message", b, 1);
  stream.answer("a nothing", a, 0);
  stream.answer("a2", a, 2);
  a.open = 2;
  a.lose();
  expect(stream.taken()).toEqual([ERR_UNKNOWN_OUTCOME]);
  expect(stream.statesLost).toBe(0);
  stream.answer("a4", a, 4);
  b.release(1);
  expect(stream.taken()).toEqual(["b1", "message", "a nothing", ERR_NOT_PROPOSED]);
  a.release(4);
  expect(stream.taken()).toEqual(["a4"]);
});

interface Expected {
  text: string;
  readonly isMessage: boolean;
  /** The batch that the message itself waits for, or 0. */
  readonly own: number;
  gate: { readonly group: Group; readonly sequence: number };
}

/** The same rules in their simplest form: a list of everything that was not sent. */
class Model {
  unsent: Expected[] = [];

  add(text: string, group: Group, sequence: number, isMessage: boolean): void {
    const last = this.unsent.at(-1)?.gate;
    const own = isMessage && sequence <= group.releasedSequence ? 0 : sequence;
    const joins =
      last !== undefined && ((isMessage && own === 0) || (last.group === group && own <= last.sequence));
    this.unsent.push({ text, isMessage, own, gate: joins ? last : { group, sequence: own } });
  }

  lose(group: Group, firstUnknown: number, firstNotProposed: number): void {
    this.unsent = this.unsent.filter((each) => {
      const { sequence } = each.gate;
      if (each.gate.group !== group || sequence < firstUnknown) return true;
      each.gate = { group, sequence: 0 };
      if (each.isMessage) return each.own < firstUnknown;
      each.text = sequence >= firstNotProposed ? ERR_NOT_PROPOSED : ERR_UNKNOWN_OUTCOME;
      return true;
    });
  }

  taken(): string[] {
    const end = this.unsent.findIndex(({ gate }) => gate.sequence > gate.group.releasedSequence);
    return this.unsent.splice(0, end === -1 ? this.unsent.length : end).map(({ text }) => text);
  }
}

test.each([1, 2, 3])("replies and messages behave as in a simple model (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const stream = new Stream();
  const model = new Model();
  let sent = 0;
  for (let step = 0; step < 3000; step++) {
    const group = random.pick(stream.groups);
    const dice = random.below(10);
    if (dice < 7) {
      const sequence = random.chance(0.3) ? 0 : random.between(group.releasedSequence + 1, group.open);
      const isMessage = random.chance(0.3);
      const text = `${isMessage ? "message" : "reply"} ${step}`;
      model.add(text, group, sequence, isMessage);
      if (isMessage) stream.push(text, group, sequence);
      else stream.answer(text, group, sequence);
    } else if (dice < 8) {
      group.open++;
    } else if (dice < 9) {
      if (group.open > group.releasedSequence + 1)
        group.release(random.between(group.releasedSequence + 1, group.open - 1));
    } else if (random.chance(0.3)) {
      model.lose(group, group.releasedSequence + 1, group.open);
      group.lose();
    }
    const expected = model.taken();
    sent += expected.length;
    const taken = stream.taken();
    // `expect` is slow, and this loop is long.
    if (taken.join("|") !== expected.join("|")) expect(taken).toEqual(expected);
  }
  expect(sent).toBeGreaterThan(1000);
});

test.each([
  ["release", ["reply", "message"]],
  ["lose", ["reply"]],
] as const)("a message that arrives within a reply: after %s, the client gets %j", (end, expected) => {
  const stream = new Stream();
  const {
    replies,
    groups: [, group],
  } = stream;
  replies.beginReply();
  replies.writer.simple("reply");
  stream.push("message", group, 1);
  group[end](1);
  replies.answered(GET, 0, 0);
  replies.settle();
  replies.send();
  expect(stream.taken()).toEqual(expected);
});
