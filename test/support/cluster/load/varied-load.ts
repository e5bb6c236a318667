// Clients that send commands of every form: short and long, in one group and in several, alone and pipelined.
// Each form takes another path through the server, and so meets a change of leaders in another way.
import { ReplyError } from "../../../../src/formats/resp/index";
import type { Reply } from "../../../../src/formats/resp/index";
import type { RedisClient } from "../../processes/redis-client";
import { eventually, pause } from "../deadlines";
import type { ProcessCluster } from "../process-cluster";

const PACE_MS = 30;
const ROUND_MS = 60_000;
const MEMBERS = Array.from({ length: 3000 }, (_, at) => `m${at}`);
const keysOf = (count: string): string[] => ["a", "b", "c", "d", "e", "f"].map((name) => `${name}:${count}`);
/** Counts, and then needs several turns. */
const SLOW_COUNT = "local n = redis.call('incr', KEYS[1]) for i = 1, 400000 do end return n";

/** The commands of each form are sent together. `count` is a key that the form must increase by exactly 1. */
const FORMS: Record<string, (count: string) => string[][]> = {
  short: (count) => [
    ["INCR", count],
    ["GET", count],
  ],
  spread: (count) => [...keysOf(count).map((key) => ["SET", key, "value"]), ["INCR", count]],
  transaction: (count) => [["MULTI"], ["INCR", count], ["GET", count], ["EXEC"]],
  longTransaction: (count) => [["MULTI"], ["EVAL", SLOW_COUNT, "1", count], ["EXEC"]],
  longScript: (count) => [["EVAL", SLOW_COUNT, "1", count]],
  overGroups: (count) => [
    ["MULTI"],
    ["INCR", count],
    ["MSET", ...keysOf(count)],
    ["EXEC"],
    ["MGET", ...keysOf(count)],
  ],
  longCollection: (count) => [
    ["SADD", `${count}:set`, ...MEMBERS],
    ["SMEMBERS", `${count}:set`],
    ["DEL", `${count}:set`],
    ["INCR", count],
  ],
  allKeys: (count) => [["DBSIZE"], ["KEYS", "a*"], ["SCAN", "0"], ["RANDOMKEY"], ["INCR", count]],
  inspection: (count) => [
    ["INCR", count],
    ["DEBUG", "DIGEST"],
    ["DEBUG", "DIGEST-VALUE", count],
    ["MEMORY", "USAGE", count],
    ["INFO", "keyspace"],
    ["CLUSTER", "COUNTKEYSINSLOT", "7"],
    ["CLUSTER", "GETKEYSINSLOT", "7", "1"],
  ],
  blocking: (count) => [
    ["BLPOP", "none:1", "0.02"],
    ["BLPOP", "none:1", "none:2", "none:3", "0.02"],
    ["INCR", count],
  ],
  acknowledged: (count) => [
    ["INCR", count],
    ["WAIT", "1", "100"],
  ],
};

export class VariedLoad {
  /** Every error with its command, and every count that is wrong. */
  private readonly complaints = new Map<string, number>();
  private readonly clients: Promise<void>[];
  private isStopped = false;
  /** The number of rounds that each client has completed. */
  private readonly rounds = new Map<string, number>();

  constructor(cluster: ProcessCluster, nodes: readonly number[] = cluster.running) {
    this.clients = nodes.flatMap((node) =>
      Object.keys(FORMS).map(async (form) => {
        const client = await cluster.connect(node);
        await this.repeat(client, form, `count:${node}:${form}`);
        await client.close();
      }),
    );
  }

  /** Waits until every client has completed another round of its commands. */
  async goesOn(): Promise<void> {
    const before = new Map(this.rounds);
    await eventually(ROUND_MS, "a client gets no replies", () => {
      const ahead = [...this.rounds].filter(([client, rounds]) => rounds > (before.get(client) ?? 0));
      return ahead.length === this.clients.length ? true : undefined;
    });
  }

  /** Stops all clients, and resolves with their complaints. */
  async stop(): Promise<string[]> {
    this.isStopped = true;
    await Promise.all(this.clients);
    return [...this.complaints].map(([complaint, times]) => `${times} × ${complaint}`);
  }

  private async repeat(client: RedisClient, form: string, count: string): Promise<void> {
    const commands = FORMS[form]!(count);
    await client.send("DEL", count);
    let rounds = 0;
    do {
      const replies = await Promise.all(commands.map((words) => client.send(...words)));
      replies.forEach((reply, at) => this.check(`${form}, ${commands[at]!.slice(0, 2).join(" ")}`, reply));
      this.rounds.set(count, ++rounds);
      await pause(PACE_MS);
    } while (!this.isStopped);
    const counted = Number(await client.send("GET", count));
    if (counted !== rounds) this.complain(`${form} has counted to ${counted} in ${rounds} rounds`);
  }

  private check(command: string, reply: Reply): void {
    if (reply instanceof ReplyError) this.complain(`${command}: ${reply.message}`);
    else if (Array.isArray(reply)) for (const item of reply) this.check(command, item);
  }

  private complain(complaint: string): void {
    this.complaints.set(complaint, (this.complaints.get(complaint) ?? 0) + 1);
  }
}
