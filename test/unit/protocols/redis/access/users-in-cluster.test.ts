// Tests users in a cluster: a change on any node applies to all, and survives a change of leadership.
import { RedisCluster } from "../redis-cluster";

const DENIED = "NOPERM User ada has no permissions to run the 'set' command";

test("a user that was created on one node can log in on every other", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const administrator = cluster.connect(2);
  expect(administrator.call("ACL", "SETUSER", "ada", "on", ">pw", "+get", "+acl|whoami", "~*")).toBe("OK");
  for (const node of [2, 1, 3]) {
    const client = cluster.connect(node);
    expect(client.call("AUTH", "ada", "pw")).toBe("OK");
    expect(client.call("GET", "key")).toBeNull();
    expect(client.call("SET", "key", 1)).toBe(DENIED);
    expect(client.call("ACL", "WHOAMI")).toBe("ada");
  }
});

test("a node that has missed the message reads the users itself", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  cluster.node(3).server.database.receive = () => undefined;
  const administrator = cluster.connect(1);
  administrator.call("ACL", "SETUSER", "ada", "on", "nopass");
  administrator.call("ACL", "SETUSER", "bob", "on", "nopass");
  cluster.pass(100);
  const client = cluster.connect(3);
  expect(client.call("ACL", "USERS")).toEqual(["default"]);
  cluster.node(3).server.access.refresh();
  expect(client.call("ACL", "USERS")).toEqual(["ada", "bob", "default"]);
});

test("a leader that has lost its term forgets changes that were not committed", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  cluster.connect(1).call("ACL", "SETUSER", "ada", "on");
  cluster.hosts.isolate(1);
  const lost = cluster.connect(1);
  lost.send("ACL", "SETUSER", "ada", "off");
  lost.send("ACL", "SETUSER", "bob", "on");
  cluster.settle();
  // Otherwise its commands would run again.
  lost.close();
  cluster.settle();
  cluster.lead(2);
  cluster.connect(2).call("ACL", "SETUSER", "eve", "on");
  cluster.hosts.heal();
  cluster.pass(2000);
  cluster.node(1).server.access.refresh();
  for (const node of [1, 2, 3]) {
    expect(cluster.connect(node).call("ACL", "LIST")).toEqual([
      "user ada on sanitize-payload resetchannels -@all",
      "user default on nopass sanitize-payload ~* &* +@all",
      "user eve on sanitize-payload resetchannels -@all",
    ]);
  }
});

test("the leader runs a forwarded command with its client's user", () => {
  const cluster = new RedisCluster();
  const leader = cluster.lead(1);
  cluster.connect(1).call("ACL", "SETUSER", "ada", "on", "nopass", "+@all", "~list");
  cluster.settle();
  const client = cluster.connect(2);
  client.call("AUTH", "ada", "");
  client.call("RPUSH", "list", 1);
  // Only the leader knows which keys SORT reads.
  expect(client.call("SORT", "list", "GET", "other_*")).toMatch(/^ERR GET option of SORT denied/);
  expect([...leader.server.clients.values()].map(({ user }) => user.name)).toContain("ada");
});
