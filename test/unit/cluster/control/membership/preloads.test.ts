// A preload may delay a handover only for a moment. test/integration/cluster/control/handovers.test.ts shows its effect.
import { PRELOAD_SERVICE, Preloads } from "../../../../../src/cluster/control/membership/preloads";
import type { Needs } from "../../../../../src/cluster/control/cluster-scope";
import { LeaderChanges, PeerCalls } from "../../../../../src/database/dispatch/index";
import type { ForwardAnswer } from "../../../../../src/database/dispatch/index";
import { ManualTime } from "../manual-time";

const ANSWERED: ForwardAnswer = { kind: "answered", reply: Buffer.alloc(0), replies: 1, database: 0 };

/** A leader whose hot keys never end. */
class Leader {
  readonly time = new ManualTime();
  readonly level = { current: 10 };
  leads = true;
  answer: ForwardAnswer | undefined = ANSWERED;
  restMs = 0;
  pages = 0;

  /** Returns the time and the argument of each call of `done`. */
  preload(limitMs?: number): [number, boolean][] {
    const { time, level } = this;
    const evaluator = {
      available: this.leads,
      *hotKeys() {
        for (;;) yield ["key"];
      },
    };
    const calls = new PeerCalls({ node: 1, process: 1, connection: 0 }, new LeaderChanges(time));
    calls.links = {
      ...calls.links,
      request: (_node, _request, done) => {
        this.pages++;
        if (this.answer !== undefined) time.after(1, () => done(this.answer!));
      },
    };
    const pacer = { restMs: () => this.restMs };
    const scope = { replicas: [{ group: 1, evaluator }], calls, level, pacer, clock: time, scheduler: time };
    const startMs = time.monotonicMs();
    const ends: [number, boolean][] = [];
    const preloads = new Preloads(scope as unknown as Needs<keyof typeof scope | "storage">);
    preloads.preload(1, 2, (hasAnswered) => ends.push([time.monotonicMs() - startMs, hasAnswered]), limitMs);
    time.pass(5000);
    return ends;
  }
}

test.each<[string, Partial<Leader>, number | undefined, number, number, boolean]>([
  ["after 200 pages", {}, undefined, 200, 200, true],
  ["within a second, if clients make it rest", { restMs: 99 }, Infinity, 10, 901, true],
  ["at the caller's limit", { restMs: 99 }, 290, 3, 201, true],
  ["before a page that would have too little time", { restMs: 99 }, 230, 2, 101, true],
  ["after a second, if the successor is silent", { answer: undefined }, undefined, 1, 1000, false],
  ["at a refusal", { answer: { kind: "notSent" } }, undefined, 1, 1, false],
  ["at once, if this node does not lead", { leads: false }, undefined, 0, 0, true],
  ["at once, at level 9", { level: { current: 9 } }, undefined, 0, 0, true],
])("a preload ends %s", (_, state, limitMs, pages, endMs, hasAnswered) => {
  const leader = Object.assign(new Leader(), state);
  expect([leader.preload(limitMs), leader.pages]).toEqual([[[endMs, hasAnswered]], pages]);
});

test("a node that stops refuses pages, so that a leader which stops with it does not wait", () => {
  const scope = { replicas: [{ group: 1, raft: { failed: false } }] };
  const preloads = new Preloads(scope as unknown as ConstructorParameters<typeof Preloads>[0]);
  const answer = jest.fn();
  const serve = preloads.serve as (page: unknown, answer: unknown) => void;
  serve({ group: 1, keys: [] }, answer);
  preloads.isStopping = true;
  serve({ group: 1, keys: [] }, answer);
  expect(answer.mock.calls).toEqual([[null], [undefined]]);
});

test("a page has this format, and one of a later format names no shard", () => {
  const { codec } = PRELOAD_SERVICE;
  const page = { group: 3, keys: ["a", "\xff\x00"] };
  expect(codec.encodeInput(page).toString("hex")).toBe("0100000003016102ff00");
  expect(codec.decodeInput(Buffer.from("0100000003016102ff00", "hex"))).toEqual(page);
  expect(codec.decodeInput(Buffer.from("0200000003", "hex"))).toEqual({ group: 0, keys: [] });
});
