// The calls of a program to the node that it has started (embedded/). They need no port and no password.
import { Task, changeTable } from "../../protocols/dynamodb/store/index";
import type { Flow } from "../../protocols/dynamodb/store/index";
import type { Done, Entry } from "../../protocols/grpc/ordered/index";
import { CommandRequests, ParsedCommand } from "../../protocols/redis/index";
import { BasaltError, slotOf } from "../../base/primitives/index";
import type { FullNode } from "../protocol-wiring/index";
import { FIRST_GROUP } from "../../database/routing/index";

export interface NodeControls {
  isReady(): Promise<boolean>;
  /** Whether the node leads the key's shard, or shard 1. */
  leads(key: string | undefined): Promise<boolean>;
  /** Deletes the data of all protocols, in all shards. */
  reset(): Promise<void>;
}

const TIMEOUT_MS = 15_000;
const PAGE = 1000;

/** The node knows all first shards, and can tell clients the port of each member. */
function isFounded({ cluster, options: { config }, shards }: FullNode): boolean {
  const members = config.redisPort === "off" ? [] : (cluster?.view.members ?? []);
  return (
    shards.placement.all.length >= (config.shards ?? 1) &&
    members.every(({ isConnected, redisPort }) => redisPort !== 0 || !isConnected)
  );
}

export function controlsOf(node: FullNode): NodeControls {
  const { shards, options } = node;
  let requests: CommandRequests | undefined;
  return {
    isReady() {
      const isFounding = options.disk.start.kind === "founding";
      return Promise.resolve(node.whyNotReady() === undefined && (!isFounding || isFounded(node)));
    },
    leads(key) {
      const bytes = Buffer.from(key ?? "");
      const group =
        key === undefined ? FIRST_GROUP : shards.placement.siteOf(slotOf(bytes, 0, bytes.length)).group;
      // A node that was paused may not know yet that it was replaced, but its lease has ended.
      return Promise.resolve(
        shards.groups.all.some(
          (each) => each.group === group && each.evaluator.available && each.raft.hasLease,
        ),
      );
    },
    async reset() {
      requests ??= new CommandRequests(node.redis);
      const task = new Task(node.tables.scope);
      // Side by side, they share their syncs.
      await Promise.all([
        runCommand(node, requests, "FUNCTION", "FLUSH"),
        runCommand(node, requests, "FLUSHALL"),
        new Promise((resolve, reject) => task.start(deleteTables(task), resolve, reject)),
        deleteOrderedKeys(node),
      ]);
    },
  };
}

function resetFailed(why: string): BasaltError {
  return new BasaltError("RESET_FAILED", `Some data may be left: ${why}`);
}

function runCommand(
  { redis, database }: FullNode,
  requests: CommandRequests,
  ...words: string[]
): Promise<void> {
  const request = {
    commands: [new ParsedCommand(redis.table, words)],
    isTransaction: false,
    user: database.access.userOfOtherNode(undefined),
    remoteAddress: "127.0.0.1",
    database: 0,
    timeoutMs: TIMEOUT_MS,
  };
  return new Promise((resolve, reject) => {
    requests.run(request, (outcome) =>
      outcome.kind === "done" ? resolve() : reject(resetFailed(outcome.error)),
    );
  });
}

function* deleteTables(task: Task): Flow<void> {
  for (;;) {
    const names = yield* task.run(task.operations.listTables, { after: "", limit: PAGE });
    for (const name of names) {
      task.renewDeadline();
      yield* changeTable(task, name, () => null);
    }
    if (names.length < PAGE) return;
  }
}

async function deleteOrderedKeys({ ordered: { keys }, redis: { clock } }: FullNode): Promise<void> {
  const call = <Value>(begin: (deadlineMs: number, done: Done<Value>) => unknown): Promise<Value> =>
    new Promise((resolve, reject) => {
      begin(clock.monotonicMs() + TIMEOUT_MS, (result) => {
        if (result.kind === "done") resolve(result.value);
        else reject(resetFailed(result.kind === "refused" ? result.message : "A shard has not answered."));
      });
    });
  for (let start = ""; ;) {
    const range = { start, end: "", limit: PAGE, keysOnly: true };
    const entries = await call<readonly Entry[]>((...rest) => keys.scan(range, ...rest));
    await Promise.all(
      entries.map(({ key }) => call<undefined>((...rest) => keys.write({ key, value: null }, ...rest))),
    );
    if (entries.length < PAGE) return;
    start = entries.at(-1)!.key;
  }
}
