// A model of forwarding with receipts (src/database/dispatch/README.md). One client sends a pipeline through a follower: GET, INCR, INCR, each in a
// request of its own. Messages arrive in any order or never, the follower may inquire at any time, leaders change and lose entries, and a
// deposed leader goes on answering. Whatever happens, the replies must be 0, 1 and 2.
import type { Model, Step } from "../explore";

export const RECEIPT_RULES = {
  /** An inquiry keeps its request from running later in the same term. */
  fence: true,
  /** The fence also stops later requests of the same pipeline. */
  fenceStopsPipeline: true,
  /** A request runs only in the term that it names. */
  oneTerm: true,
  /** All requests of a pipeline name the same term. */
  pipelineKeepsTerm: true,
  /** The leader of an earlier term does not answer an inquiry. */
  noEarlierLeader: true,
  /** An answer from receipts waits for their commit. */
  inquiryAwaitsCommit: true,
  /** A write also logs the replies to the unanswered requests before it. */
  earlierReplies: true,
  /** Deleting receipts raises a floor, below which the answer is "unknown". */
  floor: true,
};
export type ReceiptRules = typeof RECEIPT_RULES;

/** Each command is a read or an increment. Its reply must be its position. */
const IS_WRITE = [false, true, true];

type Receipts = Readonly<Record<number, number>>;

/** The state of the group after an entry. */
interface Entry {
  readonly value: number;
  readonly receipts: Receipts;
  readonly floor: number;
}

interface Leader {
  readonly log: readonly Entry[];
  readonly committed: number;
  readonly fence: number;
  /** The last request of the stand-in, and its replies that are not logged. 0 if there is no stand-in. */
  readonly last: number;
  readonly unlogged: Receipts;
}

interface Request {
  readonly id: number;
  readonly command: number;
  readonly term: number;
  readonly since: number;
}

/** It leaves when the leader of `term` has committed `length` entries. */
interface Answer {
  readonly id: number;
  readonly reply: number | "notRun" | "unknown";
  readonly term: number;
  readonly length: number;
}

export interface ReceiptState {
  readonly replies: readonly (number | "unknown")[];
  readonly lastId: number;
  /** The unanswered requests, oldest first. */
  readonly pipeline: readonly Request[];
  readonly requests: readonly Request[];
  readonly answers: readonly Answer[];
  readonly inquiries: number;
  /** By term. Only the last one can commit. */
  readonly leaders: readonly Leader[];
}

export interface Bounds {
  readonly requests: number;
  readonly terms: number;
  readonly inquiries: number;
}

type Steps = Step<ReceiptState>[];

export function receiptModel(bounds: Bounds, rules: ReceiptRules): Model<ReceiptState> {
  const first = {
    log: [{ value: 0, receipts: {}, floor: 0 }],
    committed: 1,
    fence: 0,
    last: 0,
    unlogged: {},
  };
  return {
    initial: {
      replies: [],
      lastId: 0,
      pipeline: [],
      requests: [],
      answers: [],
      inquiries: 0,
      leaders: [first],
    },
    steps: (state) => [
      ...sending(state, bounds, rules),
      ...serving(state, rules),
      ...inquiring(state, bounds, rules),
      ...answering(state),
      ...leading(state, bounds, rules),
    ],
    wrong: ({ leaders, replies }) => {
      const { log, committed } = leaders.at(-1)!;
      const { value } = log[committed - 1]!;
      if (value > IS_WRITE.length - 1) return "a write has run twice";
      if (replies.some((reply, at) => reply !== "unknown" && reply !== at)) return "a reply is wrong";
      return replies.some((reply) => reply !== "unknown" && reply > value)
        ? "an acknowledged write is lost"
        : undefined;
    },
    // The bounds may end a run anywhere, so this model checks safety only.
    ended: () => true,
  };
}

function sending(state: ReceiptState, bounds: Bounds, rules: ReceiptRules): Steps {
  const { lastId, leaders, pipeline, replies, requests } = state;
  const command = replies.length + pipeline.length;
  if (lastId === bounds.requests || command === IS_WRITE.length || replies.includes("unknown")) return [];
  const id = lastId + 1;
  const term = (rules.pipelineKeepsTerm ? pipeline[0]?.term : undefined) ?? leaders.length - 1;
  const request = { id, command, term, since: pipeline[0]?.id ?? id };
  const next = { ...state, lastId: id, pipeline: [...pipeline, request], requests: [...requests, request] };
  return [{ name: `request ${id} leaves with command ${command}`, next }];
}

/** Only the current leader evaluates. A deposed one could neither commit a write nor confirm a read. */
function serving(state: ReceiptState, rules: ReceiptRules): Steps {
  const term = state.leaders.length - 1;
  const leader = state.leaders[term]!;
  return state.requests.map((request) => {
    const { id, command, since } = request;
    const arrived = { ...state, requests: state.requests.filter((other) => other !== request) };
    const isFenced = rules.fence && (rules.fenceStopsPipeline ? since : id) <= leader.fence;
    const isExpected = since === id ? id > leader.last : id === leader.last + 1;
    if (isFenced || !isExpected || (rules.oneTerm && request.term !== term)) {
      const next = answered(arrived, { id, reply: "notRun", term, length: 0 });
      return { name: `request ${id} is refused`, next };
    }
    const { value, receipts, floor } = leader.log.at(-1)!;
    const reply = IS_WRITE[command] === true ? value + 1 : value;
    const earlier = Object.entries(leader.unlogged).filter(
      ([other]) => rules.earlierReplies && Number(other) >= since,
    );
    const unlogged = { ...Object.fromEntries(earlier), [id]: reply };
    const after =
      IS_WRITE[command] === true
        ? {
            log: [...leader.log, { value: reply, receipts: { ...receipts, ...unlogged }, floor }],
            unlogged: {},
          }
        : { log: leader.log, unlogged };
    const next = withLeader(arrived, term, { ...leader, ...after, last: id });
    return {
      name: `request ${id} runs in term ${term}`,
      next: answered(next, { id, reply, term, length: after.log.length }),
    };
  });
}

/** The oldest request decides what the follower does next, so only its inquiries matter. */
function inquiring(state: ReceiptState, bounds: Bounds, rules: ReceiptRules): Steps {
  const [request] = state.pipeline;
  if (request === undefined || state.inquiries === bounds.inquiries) return [];
  const { id } = request;
  return state.leaders.flatMap((leader, term) => {
    if (rules.noEarlierLeader && term < request.term) return [];
    const { receipts, floor } = leader.log.at(-1)!;
    const reply = id <= floor ? "unknown" : (receipts[id] ?? "notRun");
    const fenced = withLeader({ ...state, inquiries: state.inquiries + 1 }, term, {
      ...leader,
      fence: Math.max(leader.fence, id),
    });
    const next = answered(fenced, {
      id,
      reply,
      term,
      length: rules.inquiryAwaitsCommit ? leader.log.length : 0,
    });
    return [{ name: `the leader of term ${term} is asked about request ${id}: ${reply}`, next }];
  });
}

function answering(state: ReceiptState): Steps {
  const [oldest, ...later] = state.pipeline;
  return state.answers
    .filter(({ id, term, length }) => id === oldest?.id && state.leaders[term]!.committed >= length)
    .map(({ id, reply }) => {
      // A request that has not run takes all later ones back with it.
      const pipeline = typeof reply === "number" ? later : [];
      const replies = reply === "notRun" ? state.replies : [...state.replies, reply];
      const answers = state.answers.filter((answer) => pipeline.some((request) => request.id === answer.id));
      return {
        name: `the follower hears about request ${id}: ${reply}`,
        next: { ...state, replies, pipeline, answers },
      };
    });
}

function leading(state: ReceiptState, bounds: Bounds, rules: ReceiptRules): Steps {
  const term = state.leaders.length - 1;
  const leader = state.leaders[term]!;
  const { log, committed } = leader;
  const steps: Steps = [];
  if (committed < log.length)
    steps.push({
      name: "an entry is committed",
      next: withLeader(state, term, { ...leader, committed: committed + 1 }),
    });
  const { value, receipts, floor } = log.at(-1)!;
  const ids = Object.keys(receipts).map(Number);
  if (ids.length > 0 && floor === 0) {
    const entry = { value, receipts: {}, floor: rules.floor ? Math.max(...ids) : -1 };
    steps.push({
      name: "the receipts are deleted",
      next: withLeader(state, term, { ...leader, log: [...log, entry] }),
    });
  }
  if (state.leaders.length === bounds.terms) return steps;
  for (let kept = committed; kept <= log.length; kept++) {
    // If the same node leads again and has lost nothing, its stand-in lives on.
    const standIn = committed === log.length ? leader : { last: 0, unlogged: {} };
    const next = {
      log: log.slice(0, kept),
      committed: kept,
      fence: 0,
      last: standIn.last,
      unlogged: standIn.unlogged,
    };
    const name = `term ${term + 1} begins, and ${log.length - kept} entries are lost`;
    steps.push({ name, next: { ...state, leaders: [...state.leaders, next] } });
  }
  return steps;
}

function withLeader(state: ReceiptState, term: number, leader: Leader): ReceiptState {
  return { ...state, leaders: state.leaders.map((each, at) => (at === term ? leader : each)) };
}

/** Answers that nobody waits for change nothing, and their order does not matter. */
function answered(state: ReceiptState, answer: Answer): ReceiptState {
  if (!state.pipeline.some(({ id }) => id === answer.id)) return state;
  const answers = [...state.answers, answer].sort((a, b) =>
    JSON.stringify(a).localeCompare(JSON.stringify(b)),
  );
  return { ...state, answers };
}
