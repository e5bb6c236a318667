// A node with real connections on loopback and without a Raft host or a Redis server: it records everything that
// arrives. This file is shared by the tests of this folder and holds no test.
import { setTimeout as sleep } from "node:timers/promises";
import type { Clock } from "../../../../src/base/primitives/index";
import { NodeLinks } from "../../../../src/cluster/peers/index";
import type { NodeLinksOptions } from "../../../../src/cluster/peers/index";
import type { ClientName, ForwardAnswer, ForwardedRequest } from "../../../../src/database/dispatch/index";
import { createLogger } from "../../../../src/base/observability/index";
import { Message, MessageType } from "../../../../src/raft/core/index";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { EventLoopScheduler } from "../../../../src/server/process/event-loop";

const NO_BYTES = Buffer.alloc(0);
const PATIENCE_MS = 20_000;

/** Links log a failure only after a second on their clock. With this one, the second passes in 50 ms. */
export const FAST_CLOCK: Clock = { wallMs: () => Date.now(), monotonicMs: () => 20 * performance.now() };

export interface LogLine {
  readonly level: string;
  readonly msg: string;
  readonly node?: number;
  readonly reason?: string;
}

/** Everything that has arrived at a node. */
export class Arrivals {
  readonly batches: PeerBatch[] = [];
  readonly unreachable: number[] = [];
  readonly busy: number[] = [];
  readonly requests: ForwardedRequest[] = [];
  readonly released: ClientName[] = [];
  readonly heard: string[] = [];
  readonly log: LogLine[] = [];
  /** Answers a forwarded command. By default, the reply repeats the command. */
  run = (request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void =>
    done({ kind: "answered", reply: request.command, replies: 1, database: request.database });

  /** Answers the requests of transactions. */
  transact: NodeLinksOptions["transactionRequested"] = (_group, _request, done) =>
    done({ kind: "notLeader" });

  get reasons(): string[] {
    return this.log.flatMap(({ reason }) => reason ?? []);
  }
}

export interface LinkedNode {
  readonly links: NodeLinks;
  readonly arrivals: Arrivals;
  readonly address: string;
}

const open = new Set<NodeLinks>();

export async function startNode(
  nodeId: number,
  addresses: Readonly<Record<number, string>> = {},
  options: Partial<NodeLinksOptions> = {},
): Promise<LinkedNode> {
  const arrivals = new Arrivals();
  const links: NodeLinks = new NodeLinks({
    nodeId,
    host: "127.0.0.1",
    port: 0,
    scheduler: new EventLoopScheduler(),
    // One side of most links has an I/O thread.
    ioThreads: nodeId % 2,
    addresses: new Map(Object.entries(addresses).map(([node, address]) => [Number(node), address])),
    clusterId: () => "cluster-1",
    place: () => ({
      incarnation: nodeId,
      address: `127.0.0.1:${links.port}`,
      redisAddress: `127.0.0.1:${6378 + nodeId}`,
      lastIndex: 0,
      otherLogs: [],
    }),
    levels: () => ({ highestLevel: 9, clusterLevel: 9 }),
    greeted: () => undefined,
    introduced: () => Promise.reject(new Error("this node meets nobody")),
    clock: { wallMs: () => Date.now(), monotonicMs: () => performance.now() },
    logger: createLogger("info", { write: (line) => arrivals.log.push(JSON.parse(line) as LogLine) }),
    received: (batch) => arrivals.batches.push(batch),
    unreachable: (node) => arrivals.unreachable.push(node),
    busy: (node) => arrivals.busy.push(node),
    forwarded: (request, done) => {
      arrivals.requests.push(request);
      arrivals.run(request, done);
    },
    released: (client) => arrivals.released.push(client),
    heard: (message) => arrivals.heard.push(String(message)),
    transactionRequested: (group, request, done) => arrivals.transact(group, request, done),
    ...options,
  });
  open.add(links);
  await links.listen();
  return { links, arrivals, address: `127.0.0.1:${links.port}` };
}

/** Starts nodes 1 and 2 and waits until they are connected. Node 2 opens the streams. */
export async function startPair(options: Partial<NodeLinksOptions> = {}): Promise<[LinkedNode, LinkedNode]> {
  const one = await startNode(1, {}, options);
  const two = await startNode(2, { 1: one.address }, options);
  await connected(one, two);
  return [one, two];
}

export async function connected(one: LinkedNode, two: LinkedNode): Promise<void> {
  await eventually(() => one.links.isConnected(2) && two.links.isConnected(1));
}

/** Call it after each test. */
export async function stopNodes(): Promise<void> {
  await Promise.all([...open].map((links) => links.close()));
  open.clear();
}

export async function eventually(isSo: () => boolean): Promise<void> {
  for (const start = performance.now(); !isSo(); await sleep(2)) {
    if (performance.now() - start > PATIENCE_MS) throw new Error(`this never came true: ${isSo.toString()}`);
  }
}

/** A batch with one entry. Its index is `index`, so a test can check the order. */
export function batchOf(
  from: number,
  to: number,
  lane: PeerBatch["lane"],
  index: number,
  data = NO_BYTES,
): PeerBatch {
  const message = new Message(MessageType.app, to);
  message.from = from;
  message.term = 7;
  message.entries = [{ term: 7, index, type: 0, data }];
  return { from, to, lane, sentMs: 1.5, echoMs: 0, wallMs: 2, messages: [{ group: 1, message }] };
}

export function indexesOf(batches: readonly PeerBatch[], lane: PeerBatch["lane"]): number[] {
  return batches
    .filter((batch) => batch.lane === lane)
    .flatMap(({ messages }) => messages.flatMap(({ message }) => message.entries.map(({ index }) => index)));
}

export function requestOf(command: string | Buffer, connection = 1): ForwardedRequest {
  return {
    client: { node: 2, process: 77, connection },
    number: 1,
    isFirst: true,
    hasWaited: false,
    database: 3,
    protocol: 3,
    watched: "kept",
    prelude: Buffer.from("MULTI"),
    preludeCommands: 1,
    command: Buffer.from(command),
    count: 1,
  };
}

export function outcomeOf(links: NodeLinks, to: number, request: ForwardedRequest): Promise<ForwardAnswer> {
  return new Promise((resolve) => links.request(to, request, resolve));
}
