// Looks for the members to which this node has no connection. A node is its id, its incarnation and its cluster: addresses are only hints.
//
// It introduces itself at the stored address of each such member, and at those of --cluster and --join. Both sides name their present
// address, because only the node with the higher id dials. The answer also names the members to which the other node is connected.
//
//   node 3 ──"3 is at c:2"──▶ the address of --join ──"1 is at a:2, 2 is at b:2"──▶ node 3 dials both, and the leader logs its hello
//
// A node that the cluster has given up learns that here, also if it still has a majority of the old members around it.
import { BasaltError, IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import type { Needs } from "../cluster-scope";
import { NEW_MEMBER } from "./node-row";
import type { NodeRow } from "./node-row";

export interface MemberSearchOptions extends Needs<
  "config" | "directory" | "group" | "isConnected" | "scheduler"
> {
  /** "" until this node belongs to a cluster. */
  readonly clusterId: () => string;
  /** The incarnation of each first member. */
  readonly founders: () => ReadonlyMap<number, number>;
  /** Introduces this node. Rejects with a BasaltError. */
  readonly meet: (address: string) => Promise<Introduction>;
  /** The next connection to the member uses this address. */
  readonly dial: (node: number, address: string) => void;
  readonly isBanned: (row: NodeRow) => boolean;
  readonly removed: (error: BasaltError) => void;
}

type KnownNode = Introduction["nodes"][number];

/** The first search comes before the first election. */
const FIRST_MS = 250;
const AGAIN_MS = 1000;

export class MemberSearch extends Periodic {
  /** Addresses that have not answered yet. */
  private readonly asked = new Set<string>();

  constructor(private readonly options: MemberSearchOptions) {
    super(options.scheduler, FIRST_MS, IDLE_POLL_MS);
  }

  /** The members to which this node is connected. If it has missed the first entries of group 1, it has no rows for the founders. */
  get connected(): KnownNode[] {
    const { directory, founders, isConnected } = this.options;
    const withoutRows = [...founders()]
      .filter(([node]) => !directory.nodes.has(node))
      .map(([node, incarnation]) => ({ ...NEW_MEMBER, node, incarnation, redisAddress: "" }));
    return [...directory.nodes.values(), ...withoutRows]
      .filter(({ node }) => isConnected(node))
      .map((row) => ({ ...row, address: directory.latestAddressOf(row.node) }));
  }

  /** Another node of this cluster has told where some members are. */
  hear(places: readonly KnownNode[]): void {
    const { directory, dial } = this.options;
    for (const { node, incarnation, address } of places) {
      const row = directory.nodes.get(node);
      if (row?.incarnation === incarnation && this.isMissing(row)) dial(node, address);
    }
  }

  protected poll(): void {
    const { config, directory, clusterId } = this.options;
    this.intervalMs = AGAIN_MS;
    const missing = [...directory.nodes.values()].filter((row) => this.isMissing(row));
    if (missing.length === 0 || clusterId() === "") return;
    const addresses = [...missing.flatMap((row) => this.addressesOf(row)), config.join ?? ""];
    for (const address of addresses) if (address !== "" && !this.asked.has(address)) void this.ask(address);
  }

  private isMissing(row: NodeRow): boolean {
    const { config, isConnected, isBanned } = this.options;
    return row.node !== config.nodeId && !row.isRemoved && !isConnected(row.node) && !isBanned(row);
  }

  /** A core joins before the system has chosen its port. */
  private addressesOf({ node, address }: NodeRow): string[] {
    return [address, this.options.config.cluster?.get(node) ?? []]
      .flat()
      .filter((each) => !each.endsWith(":0"));
  }

  /**
   * A member has missed this node's joining, so it refuses this node. Only the leader of group 1 can send it the log with that news.
   * So a node to which that member is connected has to lead.
   */
  private yieldTo(accepted: readonly KnownNode[]): void {
    const { group, isConnected } = this.options;
    for (const { node } of accepted) if (isConnected(node) && group.transferLeadership(node)) return;
  }

  private async ask(address: string): Promise<void> {
    const { meet, clusterId, directory, removed } = this.options;
    this.asked.add(address);
    try {
      const answer = await meet(address);
      const row = directory.nodes.get(answer.node);
      if (this.isStopped || answer.clusterId !== clusterId()) return;
      this.hear(answer.nodes);
      if (answer.isCallerUnknown === true && row?.incarnation === answer.incarnation)
        this.yieldTo(answer.nodes);
      // This address is known to work. But that of --join may lead to another node each time.
      if (row !== undefined && this.addressesOf(row).includes(address))
        this.hear([{ ...row, incarnation: answer.incarnation, address }]);
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      // The links log why a member cannot be reached.
      if (error.code === "NODE_REMOVED" && !this.isStopped) removed(error);
    } finally {
      this.asked.delete(address);
    }
  }
}
