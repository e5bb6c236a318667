// Connects a node to the others: Raft messages, forwarded commands, and the introductions that found or join a cluster.
import { BasaltError, errorText, machineOf } from "../../../base/primitives/index";
import { ioThreadsOf } from "../../../base/config/index";
import type { Database } from "../../../database/facade/index";
import type { Introduction } from "../../../cluster/peers/index";
import type { ForwardAnswer, ForwardedRequest, PeerLinks, Receiver } from "../../../database/dispatch/index";
import type {
  AdministeredNode,
  Bans,
  ClusterScope,
  ClusterStart,
  MemberLogs,
  Membership,
  NodeRow,
  PeerLevels,
  Release,
} from "../../../cluster/control/index";
import type { TransactionRouter } from "../../../database/transactions/index";
import type { ClusterRecord, NodeHost } from "../../../raft/host/index";
import {
  Disputes,
  FirstMeeting,
  MemberSearch,
  NEW_MEMBER,
  NodeStarts,
  addressOf,
  messageOf,
  toldLevels,
  banOf,
} from "../../../cluster/control/index";
import type { CreateLinks, Links, LinksOptions } from "./links";

export interface ClusterNetworkOptions extends ClusterScope {
  /** The number of groups over which the cluster spreads its keys. */
  readonly shards: number;
  readonly port: number;
  readonly start: ClusterStart;
  readonly host: NodeHost;
  readonly membership: Membership;
  readonly release: Release;
  readonly memberLogs: Pick<MemberLogs, "forgotten">;
  /** The last entries of this node's logs, except that of group 1. */
  readonly otherLogs: () => Hello["otherLogs"];
  readonly administered: AdministeredNode;
  readonly peerLevels: PeerLevels;
  /** Each returns false for a message of another kind. */
  readonly listeners: readonly { receive(message: Buffer): boolean }[];
  readonly createLinks: CreateLinks;
  readonly transactions: TransactionRouter;
  /** A number that differs between successive processes of this node. */
  readonly processNumber: number;
  readonly receiver: Receiver;
  readonly bans: Bans;
  /** This node cannot stay in the cluster. */
  readonly failed: (error: BasaltError) => void;
}

const BY_NODE = { user: "(node)", via: "grpc" } as const;
const EXCLUSIONS = ["NODE_REMOVED", "OLD_COPY", "NODE_TAKEN"];

type Hello = Parameters<LinksOptions["greeted"]>[0];

export class ClusterNetwork {
  private database: Database | undefined;
  /** The number of forwarded requests that have arrived. */
  servedRequests = 0;
  /** The cluster to which this node belongs. */
  private record: ClusterRecord | undefined;
  private readonly meeting: FirstMeeting;
  private isClosed = false;
  /** "host:port" for Redis clients; "" while that port is closed. */
  redisAddress = "";

  readonly links: Links;
  readonly starts: NodeStarts;
  readonly search: MemberSearch;
  readonly disputes: Disputes;

  constructor(private readonly options: ClusterNetworkOptions) {
    const { config, port, start, clock, logger, host } = options;
    this.record = start.kind === "member" ? start.record : undefined;
    this.meeting = new FirstMeeting(options);
    this.starts = new NodeStarts({ ...options, isConnected: (node) => this.links.isConnected(node) });
    this.search = new MemberSearch({
      ...options,
      clusterId: () => this.clusterId,
      founders: () => this.founders,
      meet: (address) => this.links.introduce(address, "meet", this.introduction),
      dial: (node, address) => this.dial(node, address),
      isBanned: (row) => options.bans.has(row),
      removed: options.failed,
    });
    this.disputes = new Disputes({
      ...options,
      object: (address, objection) =>
        this.links.introduce(address, "meet", { ...this.introduction, objection }),
      reconnect: (node) => {
        this.links.removeNode(node);
        const row = options.directory.nodes.get(node);
        if (row !== undefined) this.connect(row);
      },
    });
    const linksOptions: LinksOptions = {
      nodeId: config.nodeId,
      host: config.peerHost ?? config.host,
      port,
      ioThreads: config.socketLayer === "net" ? undefined : Math.min(1, ioThreadsOf(config)),
      addresses: new Map(),
      clusterId: () => this.clusterId,
      place: () => ({
        ...this.row,
        start: this.starts.own,
        lastIndex: options.group.status.lastIndex,
        otherLogs: options.otherLogs(),
        histories: this.disputes.histories,
      }),
      levels: () => toldLevels(options.level),
      greeted: (hello) => this.greeted(hello),
      introduced: (introduction, purpose) =>
        purpose === "meet" ? this.met(introduction) : this.joined(introduction).catch(askAgainIfStopping),
      clock,
      scheduler: options.scheduler,
      logger,
      received: (batch) => host.receive(batch),
      unreachable: (node) => host.reportUnreachable(node),
      busy: (node) => host.reportBusy(node),
      forwarded: (request, done) => this.serve(request, done),
      transactionRequested: (to, request, done) => options.transactions.serve(to, request, done),
      released: (client) => options.receiver.commands?.release(client),
      heard: (message) => {
        if (!options.listeners.some((each) => each.receive(message))) this.database?.receive(message);
      },
    };
    this.links = options.createLinks(linksOptions, options.administered);
  }

  /** "" until this node belongs to a cluster. */
  get clusterId(): string {
    return this.record?.clusterId ?? "";
  }

  get founders(): ReadonlyMap<number, number> {
    return this.record?.founders ?? new Map();
  }

  /** See `MembershipOptions`. Nobody dials port 0, and a hello corrects the row. */
  get unheardFounders(): readonly NodeRow[] {
    const { config, directory } = this.options;
    return [...this.founders]
      .filter(([node]) => !directory.nodes.has(node) && directory.latestAddressOf(node) === "")
      .map(([node, incarnation]) => {
        const address = config.cluster?.get(node) ?? "unknown:0";
        return { ...NEW_MEMBER, node, incarnation, address, redisAddress: "" };
      });
  }

  /** The address that other nodes are given. */
  get address(): string {
    const { config, port } = this.options;
    return (
      config.cluster?.get(config.nodeId) ??
      addressOf(config.peerHost ?? config.advertiseHost, port || this.links.port)
    );
  }

  /** This node's row in group 1. */
  get row(): NodeRow {
    const { config, storage } = this.options;
    const { address, redisAddress } = this;
    const { incarnation } = storage;
    return { ...NEW_MEMBER, node: config.nodeId, incarnation, address, redisAddress };
  }

  /** Opens the port for other nodes, and runs the commands of their clients. */
  async listen(database: Database): Promise<void> {
    this.database = database;
    database.offerServices(this.options.receiver);
    await this.links.listen();
    this.options.directory.tell(this.row);
  }

  /** The links, and a way to this node itself. */
  peerLinks(): PeerLinks {
    const { config, scheduler } = this.options;
    const { nodeId } = config;
    const { links } = this;
    // Some commands of a pipeline may belong to groups that this node leads, and so may an inquiry.
    return {
      request: (node, request, done) => {
        if (node !== nodeId) return links.request(node, request, done);
        this.serve(request, (outcome) => scheduler.atTurnEnd("evaluate", () => done(outcome)));
      },
      release: (node, client) => {
        if (node === nodeId) this.options.receiver.commands?.release(client);
        else links.release(node, client);
      },
      requestTransaction: (node, group, request, done) =>
        links.requestTransaction(node, group, request, done),
      tell: (node, message) => links.tell(node, message),
      broadcast: (message) => links.broadcast(message),
      get connectedNodes(): readonly number[] {
        return links.connectedNodes;
      },
    };
  }

  private serve(request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    this.servedRequests++;
    this.options.receiver.serve(request, done);
  }

  /** The row of a node has changed: connects to its present address, or ends the connection if it has left. */
  connect(row: NodeRow): void {
    const { node, address, isRemoved } = row;
    if (isRemoved) this.options.reports.forgetNode(node);
    if (isRemoved) this.links.removeNode(node);
    else if (!this.options.bans.has(row)) this.dial(node, address);
  }

  private dial(node: number, address: string): void {
    // A core joins before the system has chosen its port.
    if (!address.endsWith(":0")) this.links.setAddress(node, this.currentAddress(node, address));
  }

  /** The first core of this server may have a new port, and only through it can this core learn new addresses. */
  private currentAddress(node: number, stored: string): string {
    const { nodeId, core, join = stored } = this.options.config;
    return core !== undefined && node === machineOf(nodeId) ? join : stored;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.meeting.end();
    await this.links.close();
  }

  /**
   * Resolves when this node belongs to its cluster, which may take until all first members have met. Returns false if it
   * was closed before. Rejects with a BasaltError if this node cannot be part of the cluster.
   */
  async connected(): Promise<boolean> {
    const { config, directory, start } = this.options;
    if (start.kind === "founding") {
      this.record = await this.meeting.found(start.addresses, (address, introduction) =>
        this.links.introduce(address, "meet", introduction),
      );
    }
    for (const [node, address] of config.cluster ?? []) {
      if (!directory.nodes.has(node)) this.links.setAddress(node, address);
    }
    return !this.isClosed;
  }

  private async met(other: Introduction): Promise<Introduction> {
    const row = this.options.directory.nodes.get(other.node);
    if (row?.isRemoved === true && row.incarnation === other.incarnation) {
      throw new BasaltError("NODE_REMOVED", removalOf(other.node));
    }
    if (this.options.bans.has(other)) throw new BasaltError("NODE_REMOVED", banOf(other.node));
    if (other.clusterId !== this.clusterId) {
      // A node that has lost its directory learns which earlier node has its id.
      const isTaken = row?.isRemoved === false && !other.isFounded && !this.options.bans.has(row);
      return { ...this.meeting.hear(other), nodes: isTaken ? [row] : [] };
    }
    if (other.isFounded && row !== undefined && row.incarnation !== other.incarnation)
      await this.refuseReplaced(other);
    this.disputes.hear(other);
    const outdated = this.starts.whyOutdated(other);
    if (outdated !== undefined) throw new BasaltError("OLD_COPY", outdated);
    this.refuseSecondProcess(other);
    this.search.hear(other.nodes);
    const isCallerUnknown = (row?.incarnation ?? this.founders.get(other.node)) !== other.incarnation;
    return { ...this.meeting.hear(other), nodes: [this.row, ...this.search.connected], isCallerUnknown };
  }

  /** The leader decides, because this node's row may be the outdated one. Without its answer, the caller asks again. */
  private async refuseReplaced(other: Introduction): Promise<void> {
    const { config, directory, group, membership } = this.options;
    if (await membership.isReplaced(other)) throw new BasaltError("NODE_REMOVED", replacementOf(other.node));
    const address = directory.latestAddressOf(group.leader);
    if (address === "" || group.leader === config.nodeId || group.leader === other.node) return;
    await this.links.introduce(address, "meet", other).catch((error: unknown) => {
      if (!(error instanceof BasaltError) || error.code === "NODE_REMOVED") throw error;
    });
  }

  /** For other members. */
  private get introduction(): Introduction {
    const { shards, level } = this.options;
    const { clusterId, row } = this;
    const own = { node: row.node, incarnation: row.incarnation, clusterId, isFounded: true, shards };
    return { ...messageOf({ ...own, members: new Map() }, level), nodes: [row], start: this.starts.own };
  }

  private refuseSecondProcess(other: Introduction): void {
    const isSelf = other.node === this.options.config.nodeId;
    const taken =
      isSelf && other.start !== undefined && other.start.number !== this.starts.own.number
        ? `Two processes run as node ${other.node}.`
        : this.starts.whyTaken(other);
    if (taken !== undefined) throw new BasaltError("NODE_TAKEN", taken);
  }

  /**
   * Asks another node whether this one was removed from the cluster, or a copy has its place. Nobody else tells it, since the others
   * no longer connect to it. Returns a BasaltError NODE_REMOVED, OLD_COPY or NODE_TAKEN.
   */
  async whyExcluded(): Promise<BasaltError | undefined> {
    const { config, directory, group } = this.options;
    const members = group.configuration.voters.filter((id) => id !== config.nodeId);
    const { introduction } = this;
    for (const member of members) {
      // A founder that has stopped before the first election has no rows.
      const address = directory.nodes.get(member)?.address ?? config.cluster?.get(member);
      if (address === undefined) continue;
      try {
        await this.links.introduce(this.currentAddress(member, address), "meet", introduction);
        return undefined;
      } catch (error) {
        if (error instanceof BasaltError && EXCLUSIONS.includes(error.code)) return error;
        // Another member may answer.
      }
    }
    return undefined;
  }

  private async joined(other: Introduction): Promise<Introduction> {
    const { record } = this;
    const { catalog, config, directory, group, level, membership, peerLevels } = this.options;
    const [own] = other.nodes;
    if (record === undefined) {
      throw new BasaltError("NO_LEADER", `Node ${config.nodeId} belongs to no cluster yet. Try again later.`);
    }
    if (this.options.bans.has(other)) throw new BasaltError("NODE_REMOVED", banOf(other.node));
    const { leader, configuration, status } = group;
    const nodes = [...directory.nodes.values()].filter(({ isRemoved }) => !isRemoved);
    const leaderAddress = nodes.find(({ node }) => node === leader)?.address;
    if (leader !== config.nodeId && leaderAddress !== undefined) {
      return this.passOn(leaderAddress, other);
    }
    // The new node needs the addresses of all members. A young leader has not written them down yet.
    if (!status.leading || !configuration.voters.every((id) => directory.nodes.has(id))) {
      if (status.leading) await membership.noteUnheardFounders();
      throw new BasaltError("NO_LEADER", "The cluster has no leader that is ready. Try again later.");
    }
    if (other.repair === "release") return this.released(other);
    if (own === undefined) throw new BasaltError("MEMBERSHIP_REFUSED", "The node has not told its address.");
    const tooOld = peerLevels.whyNotJoining(own.node, other);
    const event = { ...BY_NODE, action: "node.join", resourceId: String(own.node), detail: own.address };
    try {
      if (tooOld !== undefined) throw new BasaltError("MEMBERSHIP_REFUSED", tooOld);
      const becomesVoter = other.repair !== "return" || directory.nodes.get(own.node)?.becomesVoter !== false;
      await membership.join({ ...NEW_MEMBER, ...own, becomesVoter });
      void this.options.audit(event);
    } catch (error) {
      void this.options.audit({ ...event, error: errorText(error) });
      throw error;
    }
    if (!catalog.isCurrent) throw new BasaltError("NO_LEADER", "The shards are changing. Try again later.");
    const { clusterId, founders, shards, isFounded } = record;
    const { node, incarnation } = this.row;
    return {
      ...messageOf({ node, incarnation, clusterId, isFounded, shards, members: founders }, level),
      // Just after a start from a checkpoint, the stored row names the old directory. With it, the new node would refuse this one for ever.
      nodes: nodes.map((row) => (row.node === node ? this.row : row)),
      nextGroup: catalog.routes.catalog.nextGroup,
    };
  }

  /** A node with damaged or lost files wants to leave all groups. */
  private async released(other: Introduction): Promise<Introduction> {
    const { node, incarnation, clusterId } = other;
    if (clusterId !== this.clusterId)
      throw new BasaltError("MEMBERSHIP_REFUSED", `Node ${node} belongs to another cluster.`);
    this.refuseSecondProcess(other);
    await this.options.release.release(node, incarnation);
    void this.options.audit({ ...BY_NODE, action: "node.release", resourceId: String(node) });
    return other;
  }

  /** Passes the introduction of a joining node on to the leader. */
  private async passOn(leaderAddress: string, other: Introduction): Promise<Introduction> {
    try {
      return await this.links.introduce(leaderAddress, "join", other);
    } catch (error) {
      // The leader has probably just failed. The joining node asks again, and by then there may be another one.
      if (!(error instanceof BasaltError) || error.code !== "NODE_UNREACHABLE") throw error;
      throw new BasaltError("NO_LEADER", error.message, { cause: error });
    }
  }

  /** A node of this cluster connects. Returns a sentence if it may not. */
  private greeted(hello: Hello): string | undefined {
    const { from, incarnation, address, redisAddress } = hello;
    const { directory, group, config } = this.options;
    if (group.failed) return `The disk of node ${config.nodeId} has failed, so the node is about to stop.`;
    if (this.options.bans.has({ node: from, incarnation })) return banOf(from);
    const row = directory.nodes.get(from);
    const known = row?.incarnation ?? this.record?.founders.get(from);
    if (known === undefined) return `Node ${from} is no member of this cluster. Start it with --join.`;
    if (known !== incarnation) {
      return (
        `Node ${from} has another data directory than the one that the cluster knows. It has forgotten its votes, so it may not take part. ` +
        `Start it with the old directory, or remove it (basalt raft remove ${from}) and let it join again with an empty one.`
      );
    }
    if (row?.isRemoved === true) return removalOf(from);
    const caller = { node: from, incarnation, start: hello.start };
    const refusal =
      this.disputes.whyApart(hello) ??
      // An outdated copy often lacks entries, too. But its original may still run, so the advice differs.
      this.starts.whyOutdated(caller) ??
      this.disputes.whyOldCopy(hello) ??
      this.starts.whyTaken(caller) ??
      this.options.peerLevels.greeted(from, hello);
    if (refusal !== undefined) return refusal;
    this.starts.accept(caller);
    const { isLeaving, becomesVoter } = row ?? NEW_MEMBER;
    const place = { node: from, incarnation, address, redisAddress };
    directory.tell({ ...place, isRemoved: false, isLeaving, becomesVoter });
    return undefined;
  }
}

function removalOf(node: number): string {
  return `Node ${node} was removed from the cluster. It can join again with an empty data directory.`;
}

function replacementOf(node: number): string {
  return (
    `Node ${node} was replaced by a node with another data directory, so this one is out of date and may not take part. ` +
    "Use the other directory. If that is lost, let the node join again with an empty one (--rejoin yes)."
  );
}

/** A joining node takes any other error for the cluster's refusal, and gives up. */
function askAgainIfStopping(error: unknown): never {
  if (!(error instanceof BasaltError) || !["STORAGE_FAILED", "STORAGE_CLOSED"].includes(error.code))
    throw error;
  throw new BasaltError("NO_LEADER", "The cluster's leader is stopping. Try again later.", { cause: error });
}
