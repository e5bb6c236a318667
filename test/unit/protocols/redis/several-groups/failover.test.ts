// A node dies while a client of another node runs a command over several groups. Each test lets it die at every message in turn.
// The key "a" is in group 1, which node 1 leads, and "k1" is in group 2, which node 2 leads. The client uses node 3.
import type { Reply } from "../../../../../src/formats/resp/index";
import type { TransactionOutcome } from "../../../../../src/database/transactions/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";

const KEYS = ["a", "k1"];
const SCRIPT = "return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])";

interface Victim {
  readonly node: number;
  /** Its machine disappears, so its connections stay open. */
  readonly isSilent?: boolean;
}

/** Kills a node when the `moment`-th request or answer of transactions is under way. The result tells whether that has happened. */
function killAt(
  cluster: RedisCluster,
  { node: victim, isSilent = false }: Victim,
  moment: number,
): () => boolean {
  const unanswered = new Set<(outcome: TransactionOutcome) => void>();
  let messages = 0;
  const isDead = (): boolean => messages > moment;
  const count = (): void => {
    if (messages++ !== moment) return;
    cluster.hosts.isolate(victim);
    if (isSilent) return;
    cluster.node(3).host.scheduler.after(TICK_MS, () => {
      for (const done of [...unanswered]) done({ kind: "unanswered" });
    });
  };
  for (const [id, { forwarder, transactions, host }] of cluster.nodes) {
    const { links } = forwarder.calls;
    const isSwallowed = (node: number): boolean => isSilent && isDead() && node === victim;
    forwarder.calls.links = Object.assign(Object.create(links) as typeof links, {
      requestTransaction: (...[node, group, message, done]: Parameters<typeof links.requestTransaction>) =>
        isSwallowed(node) ||
        links.requestTransaction(node, group, message, (outcome) => isSwallowed(node) || done(outcome)),
    });
    const request = transactions.request.bind(transactions);
    transactions.request = (node, group, message, done): void => {
      if (isDead() && id === victim) return;
      if (isDead() && node === victim && !isSilent)
        return host.scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
      const once = (outcome: TransactionOutcome): void => void (unanswered.delete(once) && done(outcome));
      if (node === victim && id !== victim) unanswered.add(once);
      count();
      request(node, group, message, (outcome) => {
        count();
        if (node !== victim || id === victim || isSilent) done(outcome);
        else if (!isDead()) once(outcome);
      });
    };
  }
  return isDead;
}

/** For each moment of the death: the last reply to the commands, and the values of the keys afterwards. */
function resultsOf(victim: Victim, commands: readonly (readonly (string | number)[])[]): Reply[][] {
  const results: Reply[][] = [];
  for (let moment = 0; ; moment++) {
    const cluster = newShardedCluster();
    const isDead = killAt(cluster, victim, moment);
    const client = cluster.connect(3);
    const reply = commands.map((words) => client.call(...words)).at(-1)!;
    cluster.pass(8 * ELECTION_MS);
    if (!isDead()) return results;
    results.push([reply, client.call("MGET", ...KEYS)]);
  }
}

function distinct(results: readonly Reply[][]): unknown[] {
  expect(results.length).toBeGreaterThan(5);
  return [...new Set(results.map((result) => JSON.stringify(result)))]
    .sort()
    .map((text): unknown => JSON.parse(text));
}

describe.each([
  ["the home dies", { node: 1 }],
  ["the other group dies", { node: 2 }],
  ["the home disappears", { node: 1, isSilent: true }],
  ["the other group disappears", { node: 2, isSilent: true }],
])("the leader of %s", (_name, victim) => {
  const exec = [["MULTI"], ...KEYS.map((key) => ["INCR", key]), ["EXEC"]];

  test.each([
    ["a script", [["EVAL", SCRIPT, 2, ...KEYS]], 2],
    ["MSET", [["MSET", ...KEYS.flatMap((key) => [key, 1])]], "OK"],
    ["EXEC", exec, [1, 1]],
  ])("%s runs once, and its client sees no error", (_command, commands, reply) => {
    expect(distinct(resultsOf(victim, commands))).toEqual([[reply, ["1", "1"]]]);
  });

  test("EXEC after WATCH runs once, or answers as if a key had changed", () => {
    expect(distinct(resultsOf(victim, [["WATCH", ...KEYS], ...exec]))).toEqual([
      [
        [1, 1],
        ["1", "1"],
      ],
      [null, [null, null]],
    ]);
  });
});
