// One group's clock is ahead, so a command over several groups misses a key or a field that its own group still shows. It must not return.
import { ELECTION_MS } from "../../../raft/host/host-cluster";
import { newGatheredCluster, newShardedCluster } from "../redis-cluster";
import type { RedisCluster } from "../redis-cluster";

/** "a" belongs to group 1, and "foo" to group 3. Each row has what makes "a", and commands that depend on it. */
const CASES = {
  "SET a 1; PEXPIRE a 5000": [
    "MGET a foo",
    "EXISTS a foo",
    "TOUCH a foo",
    "DEL a foo",
    "RENAME a foo",
    "COPY a foo",
    "MULTI; GET a; GET foo; EXEC",
    "MULTI; TYPE foo; TYPE a; EXEC",
    "MULTI; KEYS *; EXEC",
    "EVAL_RO return(redis.call('GET',KEYS[1])) 2 a foo",
    "EVAL return(redis.call('GET',KEYS[1])..'!') 2 a foo",
    "EVAL return(redis.call('GET','a')) 1 foo",
    "SUNION a foo",
    "XREAD BLOCK 10 STREAMS foo a 0 0",
  ],
  "RPUSH a x; PEXPIRE a 5000": [
    "LMOVE a foo LEFT LEFT",
    "BLMOVE a foo LEFT LEFT 0.01",
    "LMPOP 2 foo a LEFT",
    "SORT a BY nosort STORE foo",
  ],
  "XADD a 1 f x; XGROUP CREATE a g 0; XGROUP CREATE foo g 0 MKSTREAM; PEXPIRE a 5000": [
    "XREAD STREAMS a foo 0 0",
    "XREAD BLOCK 10 STREAMS a foo 0 0",
    "XREADGROUP GROUP g c BLOCK 10 STREAMS a foo > >",
  ],
  "HSETEX a PX 5000 FIELDS 1 f x": ["EXISTS a foo", "BLMOVE a foo LEFT LEFT 0.01"],
  "HSET a lasting x; HSETEX a PX 5000 FIELDS 1 f x": [
    "MULTI; HGET a f; GET foo; EXEC",
    "MULTI; HLEN a; GET foo; EXEC",
    "EVAL_RO return(redis.call('HGETALL',KEYS[1])) 2 a foo",
    "EVAL return(redis.call('HGET',KEYS[1],'f')..'!') 2 a foo",
  ],
};

const CLUSTERS: Record<string, () => RedisCluster> = {
  "leaders apart": () => newShardedCluster(),
  "level 9": () => newShardedCluster({ level: 9 }),
  "one leader": () => newGatheredCluster(),
};

function outcome(cluster: RedisCluster, setup: string, commands: string, aheadMs: number) {
  const client = cluster.connect(2);
  const replies = (line: string) => {
    for (const command of line.split("; ")) client.send(...command.split(" "));
    cluster.pass(ELECTION_MS);
    return JSON.stringify(client.taken());
  };
  replies(setup);
  for (const { evaluators, host } of cluster.nodes.values())
    evaluators[2]!.hlc.observe(host.clock.wall + aheadMs, 0);
  const reply = replies(commands);
  for (const { host } of cluster.nodes.values()) host.groups[0]!.transferLeadership(2);
  cluster.pass(ELECTION_MS);
  // A key of another type would cause an error.
  return { reply, after: replies("HPTTL a FIELDS 1 f") };
}

describe.each(Object.keys(CLUSTERS))("%s", (name) => {
  test.each(Object.entries(CASES).flatMap(([setup, all]) => all.map((commands) => [commands, setup])))(
    "%s after %s",
    (commands, setup) => {
      const [right, ahead] = [0, 6000].map((ms) => outcome(CLUSTERS[name]!(), setup, commands, ms));
      expect(ahead!.reply).not.toBe(right!.reply);
      expect(ahead!.after).toBe("[[-2]]");
    },
  );
});
