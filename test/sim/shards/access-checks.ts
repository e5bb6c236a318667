// Checks changes of users and settings. Each node reads those from its own memory, so the history has only the changes:
//
// - When a change is acknowledged, it holds on every node that the others could reach and hear all the time since it was sent.
// - At rest, every node has the values of the reference model.
import { assert } from "../../../src/base/index";
import { lineOfUser } from "../../../src/access/user-file";
import type { Reply } from "../../../src/resp/index";
import type { Operation } from "../checks/history";
import type { Network } from "../cluster/network";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { SimulatedCluster } from "../cluster/simulated-cluster";
import { unkeyed } from "../reference/scripts";
import type { State } from "../reference/state";
import { PARAMETERS, USERS } from "./shard-workload";

type Change = readonly string[];

interface Pending {
  readonly operation: Operation;
  readonly changes: readonly Change[];
  witnesses: readonly ClusterProcess[];
}

export class AccessChecks {
  static readonly QUESTIONS = [["ACL", "LIST"], ...PARAMETERS.map((name) => ["CONFIG", "GET", name])];
  /** How often an acknowledged change was looked up on a node. */
  witnessed = 0;
  private pending: Pending[] = [];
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
      if (operation.reply === "OK" || operation.reply?.startsWith("{") === true) this.acknowledged(each);
      return each.witnesses.length > 0 && operation.returned === Infinity;
    });
  }

  private sent(operation: Operation): void {
    if (operation.expects !== undefined) return;
    const commands = operation.transaction?.queued ?? [operation.words];
    const changes = commands.filter(([name]) => name === "ACL" || name === "CONFIG");
    for (const [, , , value] of changes) this.setters.set(value!, operation);
    if (changes.length > 0) this.pending.push({ operation, changes, witnesses: this.world.processes });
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

  private acknowledged({ operation, changes, witnesses }: Pending): void {
    for (const { node, server } of witnesses) {
      for (const change of changes) {
        const [command, , name = "", value = ""] = change;
        const user = server.access.users.get(name);
        const holds =
          command === "ACL"
            ? user !== undefined && lineOfUser(user).split(" ").includes(value)
            : (this.setters.get(server.database.parameters.find(name)!.get())?.returned ?? -1) >=
              operation.invoked;
        assert(holds, `${change.join(" ")} is acknowledged, but does not hold on node ${node.nodeId}`);
        this.witnessed++;
      }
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
