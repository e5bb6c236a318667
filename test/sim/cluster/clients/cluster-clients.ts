// The clients of a cluster run. Each has one connection to some node, sends bursts of commands, and waits for the
// replies.
//
// If a node says that a command was not run, the client tries another node. If it hears nothing for a while, it gives
// up the connection, and the outcomes of its commands are unknown.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { COUNT_INTO } from "../../reference/scripts";
import type { Operation } from "../../checks/history";
import type { Swarm } from "../../swarm";
import { TRANSACTION_SHARES, TransactionClient } from "../../workload/transaction-workload";
import type { Request } from "../../workload/transaction-workload";
import { readOfKeys, someDatabase } from "../../workload/workload";
import type { Workload } from "../../workload/workload";
import type { Agenda } from "../agenda";
import type { ClusterHistory } from "./cluster-history";
import { ClusterLink } from "./cluster-link";
import type { ClusterNode } from "../nodes/cluster-node";

const MAX_OUTSTANDING = 12;
const ECHOES = 0.3;
const PIPELINES = 0.1;
const READS_THEN_WRITES = 0.12;
/** A client in a hurry waits for only this share of its usual time. */
const HURRY = 0.12;
/** How long a client waits after it could not connect, or was refused. */
const PAUSE_MS = 60;

interface Client {
  link: ClusterLink | undefined;
  transactions: TransactionClient | undefined;
  /** The node to connect to next. Undefined means any node. */
  next: number | undefined;
  /** When the client last heard from its server, or began to wait. */
  heardMs: number;
  /** It is in the middle of a slow pipeline, and sends nothing else. */
  isTrickling: boolean;
  /** Commands that were certainly not run, to be sent again elsewhere. */
  readonly again: (readonly string[])[];
}

function newClient(): Client {
  return {
    link: undefined,
    transactions: undefined,
    next: undefined,
    heardMs: 0,
    isTrickling: false,
    again: [],
  };
}

function takesClients({ process, isCutFromClients }: ClusterNode): boolean {
  return (
    process !== undefined && process.failure === undefined && !process.life.isStopped && !isCutFromClients
  );
}

/** Sends the next commands of a visitor, who then waits for their replies. A turn that returns "later" is tried again. */
export type Turn = (
  send: (words: readonly string[]) => void,
  transactions: TransactionClient,
) => void | "later";

export interface PipelinedCommands {
  readonly onOneKey: Workload["command"];
  /** Such a command keeps its place only among those of its key. Writes keep their order. */
  readonly isRead: (words: readonly string[]) => boolean;
  readonly overGroups: Workload["command"];
}

export interface ClientsSurroundings {
  readonly agenda: Agenda;
  readonly swarm: Swarm;
  readonly random: SeededRandom;
  readonly history: ClusterHistory;
  readonly nodes: readonly ClusterNode[];
  readonly clients: number;
  readonly thinkMs: number;
  readonly latencyMs: number;
  /** How long a client waits for a reply. */
  readonly patienceMs: number;
  readonly workload: Workload;
  /** With several shards, clients wait for each reply, or send a pipeline of such commands. */
  readonly pipelined: PipelinedCommands | undefined;
  readonly note: (text: string) => void;
}

export class ClusterClients {
  /** Clients keep their connections, but send nothing. */
  isPaused = false;
  private readonly all: readonly Client[];
  /** Connections that their clients have given up. Their servers may still hold them open. */
  private abandoned: ClusterLink[] = [];
  /** The number of clients of `converse` that have not left yet. */
  private visitors = 0;
  private lastProcess = 0;
  private lastValue = 0;
  isCalm = false;
  /** Clients send more than usual until this time. */
  private hurriedUntilMs = 0;
  private readonly transactionShare: number;

  constructor(private readonly surroundings: ClientsSurroundings) {
    this.all = Array.from({ length: surroundings.clients }, newClient);
    this.transactionShare = surroundings.random.pick(TRANSACTION_SHARES);
  }

  start(): void {
    for (const client of this.all) this.actLater(client, this.surroundings.thinkMs);
  }

  /** Clients send more than usual for a while, as they do when something goes wrong. */
  hurry(ms: number): void {
    this.hurriedUntilMs = this.surroundings.agenda.nowMs + ms;
  }

  /** Stops new commands. Commands that were already sent may still be answered. */
  calm(): void {
    this.isCalm = true;
  }

  get allAnswered(): boolean {
    return this.visitors === 0 && this.all.every(({ link }) => link === undefined || link.outstanding === 0);
  }

  /** Whether all connections that were given up have ended at their servers, too. */
  get areGone(): boolean {
    return this.abandoned.every(({ isClosed }) => isClosed);
  }

  private actLater(client: Client, delayMs: number): void {
    const { agenda, random } = this.surroundings;
    const pace = agenda.nowMs < this.hurriedUntilMs ? HURRY : 1;
    agenda.after(delayMs * pace * (0.2 + random.fraction() * 1.6), () => this.act(client));
  }

  private act(client: Client): void {
    const { agenda, thinkMs, patienceMs } = this.surroundings;
    const { link } = client;
    if (link !== undefined && link.outstanding > 0 && agenda.nowMs - client.heardMs > patienceMs) {
      this.surroundings.note(`client ${link.process} gives up waiting for n${link.server.node.nodeId}`);
      this.leave(client, link);
    }
    if (this.isCalm) {
      if (!this.allAnswered) this.actLater(client, thinkMs);
      return;
    }
    if (this.isPaused) return this.actLater(client, PAUSE_MS);
    if (client.link === undefined) {
      this.connect(client);
      return this.actLater(client, client.link === undefined ? PAUSE_MS : thinkMs);
    }
    this.send(client, client.link);
    this.actLater(client, thinkMs);
  }

  private send(client: Client, link: ClusterLink): void {
    const { random, workload, pipelined, swarm } = this.surroundings;
    const oneByOne = pipelined !== undefined;
    const { transactions } = client;
    if (transactions === undefined || link.isClosed || link.ended || client.isTrickling) return;
    // A client that watches keys takes its time, so that much can happen meanwhile.
    if (transactions.isWatching && random.chance(0.5)) return;
    if (transactions.isWaiting) {
      if (link.outstanding === 0) transactions.goOn();
      return;
    }
    if (link.outstanding >= (oneByOne ? 1 : MAX_OUTSTANDING)) return;
    if (link.outstanding === 0) client.heardMs = this.surroundings.agenda.nowMs;
    const words = client.again.shift();
    if (words !== undefined) {
      this.sendOn(link, { words });
      return;
    }
    if (random.chance(this.transactionShare)) return transactions.sendSome();
    if (pipelined !== undefined && random.chance(PIPELINES)) {
      const length = random.between(2, 8);
      const commands = Array.from({ length }, () => pipelined.onOneKey(random, this.newValue));
      if (random.chance(0.5)) return this.sendInOrderOfKeys(link, commands);
      for (const each of commands) if (!pipelined.isRead(each)) this.sendOn(link, { words: each });
      return;
    }
    // With moves, any keys may meet in one group. So no read is sure to keep the order of its neighbours.
    if (pipelined !== undefined && !swarm.has("moves") && random.chance(PIPELINES))
      return this.sendInOrder(link, transactions, pipelined);
    const { readThenWrite } = workload;
    if (!oneByOne && readThenWrite !== undefined && random.chance(READS_THEN_WRITES)) {
      const pairs = Array.from({ length: random.between(2, 4) }, () => readThenWrite(random, this.newValue));
      return this.trickle(client, link, pairs.flat());
    }
    for (let count = oneByOne ? 1 : random.pick([1, 1, 1, 1, 2, 4]); count > 0; count--) {
      this.sendOn(link, { words: workload.command(random, this.newValue) });
    }
  }

  readonly newValue = (): string => `v${++this.lastValue}`;

  private connect(client: Client): void {
    const { random, nodes, swarm } = this.surroundings;
    const wanted = client.next ?? random.pick(nodes).nodeId;
    client.next = undefined;
    const node = nodes.find(({ nodeId }) => nodeId === wanted);
    if (node !== undefined && takesClients(node)) this.open(client, node, someDatabase(swarm, random));
  }

  /** Connects to a running node. */
  private open(client: Client, node: ClusterNode, database: number): ClusterLink {
    const { agenda, random, history, latencyMs, workload } = this.surroundings;
    const server = node.process!;
    const link: ClusterLink = new ClusterLink(
      ++this.lastProcess,
      database,
      server,
      random.chance(0.4),
      agenda,
      random,
      latencyMs,
      {
        answered: (operation, reply) => {
          if (client.link === link) client.heardMs = agenda.nowMs;
          history.answered(link, operation, reply);
          if (reply.startsWith("-TRYAGAIN")) this.refused(client, link, operation);
          else if (operation.order?.wrote === true) this.echo(operation);
        },
        ended: () => this.leave(client, link),
      },
    );
    server.links.push(link);
    client.link = link;
    client.heardMs = agenda.nowMs;
    const send = (request: Request): Operation => this.sendOn(link, request);
    client.transactions = new TransactionClient(link.process, random, this.newValue, send, workload);
    if (database !== 0) this.sendOn(link, { words: ["SELECT", String(database)], expects: "OK" });
    return link;
  }

  /** Right after the reply to a write, a stale read is most likely. */
  private echo({ words, transaction, database }: Operation): void {
    const { swarm, random, nodes } = this.surroundings;
    if (this.isCalm || !swarm.has("echoes") || !random.chance(ECHOES)) return;
    const read = readOfKeys(transaction?.queued.flat() ?? words, random);
    if (read !== undefined) this.visit(random.pick(nodes), database, [read]);
  }

  /** The node does not lead. The client asks another node, usually the leader if this node knows it. */
  private refused(
    client: Client,
    link: ClusterLink,
    { words, transaction, watchSet, expects }: Operation,
  ): void {
    const { random } = this.surroundings;
    if (
      transaction === undefined &&
      watchSet === undefined &&
      expects === undefined &&
      client.again.length < 4
    ) {
      client.again.push(words);
    }
    if (client.link !== link || random.chance(0.2)) return;
    const { leader } = link.server.group;
    if (leader !== 0 && leader !== link.server.node.nodeId && random.chance(0.8)) client.next = leader;
    this.leave(client, link);
  }

  private leave(client: Client, link: ClusterLink): void {
    if (link.isAbandoned) return;
    link.abandon();
    this.abandoned = this.abandoned.filter(({ isClosed }) => !isClosed);
    this.abandoned.push(link);
    this.surroundings.history.abandoned(link);
    if (client.link === link) client.link = undefined;
  }

  private sendOn(link: ClusterLink, request: Request): Operation {
    const operation = this.surroundings.history.operation(link.process, link.database, request);
    link.send(operation);
    return operation;
  }

  /** Each command follows so soon that a node forwards it in a request of its own, before the last one is answered. */
  private trickle(client: Client, link: ClusterLink, [first, ...rest]: readonly string[][]): void {
    const { agenda, latencyMs } = this.surroundings;
    const isOpen = client.link === link && !link.isClosed && !link.ended && !this.isCalm;
    client.isTrickling = isOpen && first !== undefined;
    if (!client.isTrickling) return;
    this.sendOn(link, { words: first! });
    agenda.after(1.5 * latencyMs, () => this.trickle(client, link, rest));
  }

  /** In the history, the commands of each key are a process of their own. */
  private sendInOrderOfKeys(link: ClusterLink, commands: readonly (readonly string[])[]): void {
    const processes = new Map(commands.map(([, key]) => [key, ++this.lastProcess]));
    for (const words of commands)
      link.send(this.surroundings.history.operation(processes.get(words[1])!, link.database, { words }));
  }

  /** Sends a pipeline whose commands all keep their order, and of which every other one concerns several groups. */
  private sendInOrder(link: ClusterLink, transactions: TransactionClient, commands: PipelinedCommands): void {
    const { random } = this.surroundings;
    for (let count = random.between(1, 4); count > 0; count--) {
      if (random.chance(0.4)) transactions.sendWithoutWaiting();
      else if (random.chance(0.3)) this.sendOn(link, { words: commands.onOneKey(random, this.newValue) });
      const words = commands.overGroups(random, this.newValue);
      this.sendOn(link, { words });
      // The same script with one named key joins that transaction.
      if (words[1] === COUNT_INTO) this.sendOn(link, { words: ["EVAL", COUNT_INTO, "1", ...words.slice(3)] });
    }
    if (random.chance(0.3)) transactions.sendWithoutWaiting();
  }

  visit(node: ClusterNode, database: number, pipeline: readonly (readonly string[])[]): void {
    this.converse(node, database, (send) => pipeline.forEach(send));
  }

  /** A new client takes its turns, and leaves after the last replies or its timeout. */
  converse(node: ClusterNode, database: number, ...turns: Turn[]): void {
    const { agenda, patienceMs } = this.surroundings;
    if (!takesClients(node)) return;
    const client = newClient();
    const link = this.open(client, node, database);
    const takeTurn = (): boolean => {
      const isPutOff = turns[0]?.((words) => this.sendOn(link, { words }), client.transactions!) === "later";
      if (!isPutOff) turns.shift();
      return isPutOff;
    };
    this.visitors++;
    const poll = (): void => {
      const isPutOff =
        link.outstanding === 0 && client.link === link && !link.isClosed && !link.ended && takeTurn();
      const waitedMs = agenda.nowMs - client.heardMs;
      if ((link.outstanding > 0 || isPutOff) && waitedMs <= patienceMs)
        return agenda.after(turns.length > 0 ? 2 + waitedMs / 4 : PAUSE_MS, poll);
      this.visitors--;
      this.leave(client, link);
    };
    takeTurn();
    poll();
  }

  /** One of the clients disconnects. */
  disconnectOne(): void {
    const client = this.surroundings.random.pick(this.all);
    if (client.link === undefined) return;
    this.surroundings.note(`client ${client.link.process} disconnects`);
    this.leave(client, client.link);
  }

  /** A last client, free of faults, sends commands to one node. */
  ask(node: ClusterNode, database: number, commands: readonly (readonly string[])[]): ClusterLink {
    const link = this.open(newClient(), node, database);
    if (this.surroundings.pipelined !== undefined) this.sendInOrderOfKeys(link, commands);
    else for (const words of commands) this.sendOn(link, { words });
    return link;
  }
}
