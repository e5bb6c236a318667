// The connections of a process to the other nodes, in place of src/cluster/peers. The real handshake decides whether two processes may
// connect:
//
//   node 2                          node 1
//     │── hello ───────────────────▶│ checks it: cluster, incarnation, end of the log
//     │◀─────────────────── hello ──│
//     │ checks it                   │
//
// The node with the higher id opens the connection, and tries again as long as there is none. A connection belongs to two
// processes. It ends with one of them, and sometimes when a message meets a cut. Only the messages of a connection arrive.
import { BasaltError, assert } from "../../../../src/base/primitives/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { AdministeredNode } from "../../../../src/cluster/control/administration/administered-node";
import type { Introduction } from "../../../../src/cluster/peers/index";
import { greetingOf, helloTo } from "../../../../src/cluster/peers/connecting/handshake";
import type { Identity } from "../../../../src/cluster/peers/connecting/handshake";
import type { IntroductionPurpose } from "../../../../src/cluster/peers/introductions";
import { LaneStatistics } from "../../../../src/cluster/peers/lanes/lane";
import type { ClientName, ForwardAnswer, ForwardedRequest } from "../../../../src/database/dispatch/index";
import type {
  TransactionAnswer,
  TransactionOutcome,
  TransactionRequest,
} from "../../../../src/database/transactions/index";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { endpointOf } from "../../../../src/cluster/control/addresses";
import type { Links, LinksOptions } from "../../../../src/server/assembly/cluster/links";
import type { Agenda } from "../agenda";
import type { ForwardingPath } from "../clients/forwarding-path";
import type { Network } from "../network";
import type { ProcessLife } from "./process-life";
import { TransactionPath } from "./transaction-path";

const PORT = 7379;
const DIAL_AGAIN_MS = 150;
/** Errors that keep their code when they cross the network. */
const TOLD_CODES = ["NODE_REMOVED", "NO_LEADER"];
const INTRODUCTION_MS = { meet: 2000, join: 30_000 } as const;

export interface LinksSurroundings {
  readonly agenda: Agenda;
  readonly random: SeededRandom;
  readonly network: () => Network;
  /** The processes use `WiredLinks` in place of this model. */
  readonly usesTrunks: boolean;
  /** The connections of the process that runs on a node now. */
  readonly linksOf: (nodeId: number) => NodeLinks | undefined;
  /** Checks a batch before it leaves. */
  readonly sending: (batch: PeerBatch) => void;
  /** A node has let another one in. */
  readonly admitted: (nodeId: number) => void;
  /** A node has refused another one, and says why. */
  readonly refused: (nodeId: number, by: number, reason: string) => void;
}

export function hostOfNode(nodeId: number): string {
  return `n${nodeId}`;
}

export function addressOfNode(nodeId: number): string {
  return `${hostOfNode(nodeId)}:${PORT}`;
}

/** Introduces a process to the node at `address`. */
export function introduce(
  from: { readonly nodeId: number; readonly life: ProcessLife },
  address: string,
  purpose: IntroductionPurpose,
  introduction: Introduction,
  { network, linksOf }: LinksSurroundings,
): Promise<Introduction> {
  const to = Number(endpointOf(address).host.slice(1));
  return new Promise((resolve, reject) => {
    const settle = (run: () => void): void => {
      from.life.post(0, () => {
        run();
      });
    };
    const silence = new BasaltError("NODE_UNREACHABLE", `${address} does not answer.`);
    from.life.post(INTRODUCTION_MS[purpose], () => settle(() => reject(silence)));
    const back = (run: () => void): void => void network().carry(to, from.nodeId, () => settle(run));
    network().carry(from.nodeId, to, () => {
      const other = linksOf(to);
      if (other === undefined) return back(() => reject(silence));
      other.hear(introduction, purpose, {
        answer: (answer) => back(() => resolve(answer)),
        refuse: (error) => back(() => reject(error)),
      });
    });
  });
}

interface Caller {
  readonly answer: (introduction: Introduction) => void;
  readonly refuse: (error: BasaltError) => void;
}

export class NodeLinks implements Links {
  readonly port = PORT;
  /** Nobody measures the simulated network. */
  readonly statistics = {
    urgent: new LaneStatistics(),
    bulk: new LaneStatistics(),
    commands: new LaneStatistics(),
    transactions: new LaneStatistics(),
  };
  /** The other ends of open connections. */
  private readonly peers = new Map<number, NodeLinks>();
  /** Other nodes that this one knows, and whether it is trying to connect. */
  private readonly known = new Map<number, { isDialling: boolean }>();
  private readonly identity: Identity;
  private readonly transactionPaths = new Map<NodeLinks, TransactionPath>();
  /** When the last message to each node arrives. */
  private readonly lastToldMs = new Map<number, number>();
  private isListening = false;

  constructor(
    protected readonly options: LinksOptions,
    readonly administered: AdministeredNode,
    protected readonly life: ProcessLife,
    protected readonly path: ForwardingPath,
    protected readonly surroundings: LinksSurroundings,
  ) {
    this.identity = { ...options, secret: "" };
  }

  get nodeId(): number {
    return this.options.nodeId;
  }

  get incarnation(): number {
    return this.options.place().incarnation;
  }

  get nodesLosingLargePackets(): readonly number[] {
    return [];
  }

  get relayedNodes(): readonly number[] {
    return [];
  }

  isConnectedTo(other: NodeLinks): boolean {
    return this.peers.get(other.nodeId) === other;
  }

  listen(): Promise<void> {
    this.isListening = true;
    for (const node of this.known.keys()) this.dial(node);
    return Promise.resolve();
  }

  close(): Promise<void> {
    throw new Error("a simulated process ends without closing its connections");
  }

  unsentReplyBytes(): number {
    return 0;
  }

  queueLength(): number {
    return 0;
  }

  isConnected(node: number): boolean {
    return this.peers.has(node);
  }

  setAddress(node: number, address: string): void {
    if (node === this.nodeId) return;
    assert(address === addressOfNode(node), "nodes of a simulation never move");
    if (!this.known.has(node)) this.known.set(node, { isDialling: false });
    this.dial(node);
  }

  removeNode(node: number): void {
    this.known.delete(node);
    this.peers.delete(node);
  }

  // ── Connecting ────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Connects to a node. From then on, it looks again and again whether the connection still exists. */
  private dial(node: number): void {
    const known = this.known.get(node);
    if (known === undefined || known.isDialling || !this.isListening || node > this.nodeId) return;
    known.isDialling = true;
    const { network, linksOf, random } = this.surroundings;
    const other = this.peers.get(node);
    if (other === undefined) {
      const hello = helloTo(node, "urgent", this.identity);
      network().carry(this.nodeId, node, () => linksOf(node)?.accept(this, hello));
    } else {
      network().carry(this.nodeId, node, () => other.hearFrom(this, () => undefined));
    }
    this.life.post(DIAL_AGAIN_MS * (0.5 + random.fraction()), () => {
      known.isDialling = false;
      this.dial(node);
    });
  }

  private accept(other: NodeLinks, hello: Buffer): void {
    const accept = (): void => {
      if (!this.isListening || !this.admits(other, hello)) return;
      this.peers.set(other.nodeId, other);
      const answer = helloTo(other.nodeId, "urgent", this.identity);
      this.surroundings.network().carry(this.nodeId, other.nodeId, () => {
        other.life.post(0, () => other.accepted(this, answer), "peers");
      });
    };
    this.life.post(0, accept, "peers");
  }

  private accepted(other: NodeLinks, hello: Buffer): void {
    if (this.known.has(other.nodeId) && this.admits(other, hello)) this.peers.set(other.nodeId, other);
    else other.reset(this);
  }

  private admits(other: NodeLinks, hello: Buffer): boolean {
    const greeting = greetingOf(hello, this.identity);
    const { admitted, linksOf, refused } = this.surroundings;
    if (typeof greeting !== "string") {
      if (linksOf(other.nodeId) === other) admitted(other.nodeId);
      return true;
    }
    // The greeting of a process that has ended may arrive after that of the next one. It is rightly refused.
    if (!other.life.isDead) refused(other.nodeId, this.nodeId, greeting);
    return false;
  }

  /** The other process has ended the connection. Its message takes its time, and may be lost. */
  private reset(other: NodeLinks): void {
    this.surroundings.network().carry(other.nodeId, this.nodeId, () => {
      this.life.post(0, () => this.lose(other), "peers");
    });
  }

  private lose(other: NodeLinks): void {
    if (this.peers.get(other.nodeId) !== other) return;
    this.peers.delete(other.nodeId);
    this.options.unreachable(other.nodeId);
  }

  // ── Messages ──────────────────────────────────────────────────────────────────────────────────────────────────────

  send(batch: PeerBatch): void {
    const { network, sending, random } = this.surroundings;
    const other = this.peers.get(batch.to);
    if (other === undefined) {
      this.life.post(0, () => this.options.unreachable(batch.to));
      return;
    }
    sending(batch);
    if (!network().send(batch, (copy) => other.hearFrom(this, () => other.options.received(copy)))) return;
    const isBroken = random.chance(0.3);
    this.life.post(0, () => (isBroken ? this.lose(other) : this.options.unreachable(batch.to)));
  }

  /** Something arrives on a connection. The sender learns if that has ended. */
  private hearFrom(from: NodeLinks, receive: () => void): void {
    if (this.life.isDead) return from.reset(this);
    const hear = (): void => {
      if (this.peers.get(from.nodeId) === from) receive();
      else from.reset(this);
    };
    this.life.post(0, hear, "peers");
  }

  get connectedNodes(): readonly number[] {
    return [...this.peers.keys()];
  }

  broadcast(message: Buffer): number {
    for (const node of this.peers.keys()) this.tell(node, message);
    return 0;
  }

  /** Messages to one node keep their order. */
  tell(node: number, message: Buffer): boolean {
    const other = this.peers.get(node);
    if (other === undefined) return false;
    const arrive = (): void =>
      other.life.isDead ? this.reset(other) : other.life.post(0, () => other.options.heard(message), "peers");
    const lastMs = this.lastToldMs.get(node) ?? 0;
    this.lastToldMs.set(
      node,
      this.surroundings.network().carry(this.nodeId, node, arrive, undefined, lastMs),
    );
    return true;
  }

  request(node: number, request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    if (this.peers.has(node)) this.path.request(node, request, done);
    else this.life.post(0, () => done({ kind: "notSent" }));
  }

  /** The commands of another node's client arrive. */
  get served(): Pick<LinksOptions, "forwarded" | "released"> {
    return this.options;
  }

  requestTransaction(
    node: number,
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const other = this.peers.get(node);
    if (other === undefined) return this.life.post(0, () => done({ kind: "notSent" }));
    const serve = (answer: (answer: TransactionAnswer) => void): void =>
      other.options.transactionRequested(group, request, answer);
    this.transactionPathTo(other).request(other.transactionPathTo(this), serve, done);
  }

  private transactionPathTo(other: NodeLinks): TransactionPath {
    let path = this.transactionPaths.get(other);
    if (path === undefined) {
      path = new TransactionPath(this.introducer, other.introducer, this.surroundings);
      this.transactionPaths.set(other, path);
    }
    return path;
  }

  release(node: number, client: ClientName): void {
    this.path.release(node, client);
  }

  introduce(
    address: string,
    purpose: IntroductionPurpose,
    introduction: Introduction,
  ): Promise<Introduction> {
    return introduce(this.introducer, address, purpose, introduction, this.surroundings);
  }

  private get introducer() {
    return { nodeId: this.nodeId, life: this.life };
  }

  /** Another process introduces itself. */
  hear(introduction: Introduction, purpose: IntroductionPurpose, caller: Caller): void {
    const hear = (): void => {
      this.options.introduced(introduction, purpose).then(caller.answer, (error: unknown) => {
        if (!(error instanceof BasaltError)) throw error;
        const code = TOLD_CODES.includes(error.code) ? error.code : "INTRODUCTION_REFUSED";
        caller.refuse(new BasaltError(code, error.message));
      });
    };
    this.life.post(0, hear, "peers");
  }
}
