// Checks changes of users and settings. Each node reads those from its own memory, so the history has only the changes:
//
// - When a change is acknowledged, it holds on every node that the others could reach and hear all the time since it was sent.
// - It also holds on a node that starts later, before that node serves data.
// - At rest, every node has the values of the reference model.
import { assert } from "../../../src/base/primitives/index";
import { lineOfUser } from "../../../src/database/access/user-file";
import type { Reply } from "../../../src/formats/resp/index";
import type { Operation } from "../checks/history";
import type { Network } from "../cluster/network";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { SimulatedCluster } from "../cluster/simulated-cluster";
import { unkeyed } from "../reference/scripts";
import type { State } from "../reference/state";
import { PARAMETERS, USERS } from "./shard-workload";

type Change = readonly string[];

/** A node that waits for three seconds may go on with the users that it knows. Its clock may be fast. */
const SURE_FETCH_MS = 2500;

interface Request {
  readonly operation: Operation;
  readonly changes: readonly Change[];
}

interface Pending extends Request {
  witnesses: readonly ClusterProcess[];
}

function isAcknowledged({ operation: { reply } }: Request): boolean {
  return reply === "OK" || reply?.startsWith("{") === true;
}

export class AccessChecks {
  static readonly QUESTIONS = [["ACL", "LIST"], ...PARAMETERS.map((name) => ["CONFIG", "GET", name])];
  /** How often an acknowledged change was looked up on a node. */
  witnessed = 0;
  private pending: Pending[] = [];
  private readonly requests: Request[] = [];
  /** For each process, the changes that were acknowledged before its start. Empty once they are checked. */
  private readonly earlier = new WeakMap<ClusterProcess, readonly Request[]>();
  private seenOperations = 0;
  /** The operation that has set each value of a parameter. Values are unique. */
  private readonly setters = new Map<string, Operation>();

  constructor(
    private readonly world: SimulatedCluster,
    private readonly network: Network,
    private readonly operations: readonly Operation[],
  ) {}

  /** Call this after every event. */
  poll(): void {
    while (this.seenOperations < this.operations.length) this.sent(this.operations[this.seenOperations++]!);
    if (this.pending.length === 0) return;
    this.pending = this.pending.filter((each) => {
      const { operation, witnesses } = each;
      each.witnesses = witnesses.filter((process) => this.answers(process));
      if (isAcknowledged(each))
        for (const process of each.witnesses) this.checkHolds(each, process, "is acknowledged");
      return each.witnesses.length > 0 && operation.returned === Infinity;
    });
  }

  private sent(operation: Operation): void {
    if (operation.expects !== undefined) return;
    const commands = operation.transaction?.queued ?? [operation.words];
    const changes = commands.filter(([name]) => name === "ACL" || name === "CONFIG");
    for (const [, , , value] of changes) this.setters.set(value!, operation);
    if (changes.length === 0) return;
    this.requests.push({ operation, changes });
    this.pending.push({ operation, changes, witnesses: this.world.processes });
  }

  private answers(process: ClusterProcess): boolean {
    const { nodeId } = process.node;
    if (process.life.isDead || process.failure !== undefined) return false;
    return this.world.processes.every((other) => {
      if (other === process) return true;
      const otherId = other.node.nodeId;
      if (this.network.isCut(otherId, nodeId) || !other.peers.isConnectedTo(process.peers)) return false;
      return !other.server.confirmations["silent"].has(nodeId);
    });
  }

  watch(process: ClusterProcess): void {
    this.earlier.set(process, this.requests.filter(isAcknowledged));
  }

  /** Call this after everything that a process does. */
  checkStart(process: ClusterProcess): void {
    const earlier = this.earlier.get(process)!;
    if (earlier.length === 0 || !process.trustsUsers) return;
    this.earlier.set(process, []);
    if (this.world.agenda.nowMs - process.startedMs > SURE_FETCH_MS) return;
    for (const request of earlier) this.checkHolds(request, process, "was acknowledged before the start");
  }

  private checkHolds(
    { operation, changes }: Request,
    { node, server }: ClusterProcess,
    reason: string,
  ): void {
    for (const change of changes) {
      const [command, , name = "", value = ""] = change;
      const user = server.access.users.get(name);
      const holds =
        command === "ACL"
          ? user !== undefined && lineOfUser(user).split(" ").includes(value)
          : (this.setters.get(server.database.parameters.find(name)!.get())?.returned ?? -1) >=
            operation.invoked;
      assert(holds, `${change.join(" ")} ${reason}, but does not hold on node ${node.nodeId}`);
      this.witnessed++;
    }
  }

  /** Checks the answers of a node to `QUESTIONS`. */
  check(nodeId: number, [users, ...values]: readonly Reply[], model: State): void {
    const compare = (name: string, found: string): void => {
      const expected = unkeyed(model, name) ?? "";
      assert(
        found === expected,
        `node ${nodeId} has '${found}' for ${name}, but the model says '${expected}'`,
      );
    };
    const lines = (users as Reply[]).map((line) => String(line).split(" "));
    for (const name of USERS) {
      const words = lines.find(([, user]) => user === name) ?? [];
      compare(name, words.filter((word) => word.startsWith("~")).join(" "));
    }
    for (const [name, value] of values.map((pair) => (pair as Reply[]).map(String))) {
      compare(name!, this.setters.has(value!) ? value! : "");
    }
  }
}
