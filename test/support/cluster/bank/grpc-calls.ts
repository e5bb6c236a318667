// The calls of the bank over gRPC, to the `--kv-port` of any running node.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { KvClient } from "../../processes/kv-client";
import type { KvAnswer } from "../../processes/kv-client";
import { pause } from "../deadlines";
import type { Observer } from "../load/command-outcomes";
import type { ProcessCluster } from "../process-cluster";
import type { BankCalls, Ending, Mutation, ScanWanted } from "./bank";
import type { Entry } from "./ledger";

const TIMEOUT_MS = 3000;
const RETURN_CHANCE = 0.1;
/** A node may be killed or paused, a group may lack a leader, and a disk may be full. */
const FAULTS = ["RESOURCE_EXHAUSTED", "UNAVAILABLE", "UNKNOWN", "DEADLINE_EXCEEDED", "CANCELLED"];
const FUTURE = "The timestamp lies in the future.";

export class GrpcCalls implements BankCalls {
  /** By address. Each process has its own. */
  private readonly clients = new Map<string, KvClient>();
  /** The last node that failed a call. It gets few calls, or hardly any transfer would pass while it is cut off. */
  private silent: number | undefined;

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly random: SeededRandom,
    private readonly observer?: Observer,
  ) {}

  async timestamp(): Promise<bigint | undefined> {
    return (await this.call("Distribution/GetTimestamp", {}))?.timestamp;
  }

  async get(key: string, ts: bigint): Promise<string | null | undefined> {
    const answer = await this.call("RawKV/RawGet", { key, ts });
    return answer && (answer.exists === true ? answer.value : null);
  }

  async scan({ start, end, limit, at, reverse }: ScanWanted): Promise<readonly Entry[] | undefined> {
    const answer = await this.call("RawKV/RawScanAt", {
      startKey: start,
      endKey: end,
      limit,
      ts: at,
      reverse,
    });
    return answer && (answer.kv ?? []);
  }

  async preWrite(
    startTs: bigint,
    changes: readonly Mutation[],
    lockTtl: number,
  ): Promise<boolean | undefined> {
    const mutations = changes.map(({ key, value }) =>
      value === null ? { key, delete: true } : { key, value },
    );
    const answer = await this.call("TransactionalKV/PreWrite", { mutations, startTs, lockTtl });
    return answer && (answer.errors ?? []).length === 0;
  }

  async commit(startTs: bigint, keys: readonly string[]): Promise<Ending> {
    const answer = await this.call("TransactionalKV/Commit", { startTs, keys });
    return answer && (answer.success === true ? "committed" : "aborted");
  }

  async rollback(startTs: bigint): Promise<Ending> {
    const answer = await this.call("TransactionalKV/Rollback", { startTs }, "FAILED_PRECONDITION");
    return answer && (answer.status === "OK" ? "aborted" : "committed");
  }

  pause(ms: number): Promise<void> {
    return pause(ms);
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
  }

  /** Throws if a fault cannot explain the status. */
  private async call(name: string, request: object, otherStatus = "OK"): Promise<KvAnswer | undefined> {
    const { cluster, clients } = this;
    const nodes = cluster.running.filter((node) => cluster.endpoint(node) !== undefined);
    if (nodes.length === 0) return undefined;
    const others = nodes.filter((node) => node !== this.silent);
    const node = this.random.pick(others.length === 0 || this.random.chance(RETURN_CHANCE) ? nodes : others);
    const [{ host }, port] = [cluster.endpoint(node)!, cluster.processOf(node).ports["kv"]!];
    const address = `${host}:${port}`;
    if (!clients.has(address)) clients.set(address, new KvClient(port, { host, timeoutMs: TIMEOUT_MS }));
    const sentMs = performance.now();
    const answer = await clients.get(address)!.call(name, request);
    const ms = performance.now() - sentMs;
    if (FAULTS.includes(answer.status)) this.observer?.("unknown", ms, `gRPC ${answer.status}`);
    else this.observer?.("answered", ms);
    if (FAULTS.includes(answer.status)) this.silent = node;
    else if (node === this.silent) this.silent = undefined;
    if (answer.status === "OK" || answer.status === otherStatus) return answer;
    if (FAULTS.includes(answer.status) || answer.details === FUTURE) return undefined;
    throw new Error(`${name} answered ${answer.status}: ${answer.details}`);
  }
}
