// A client may leave in any turn of a long command. The node must then give back all that the command has held.
import { RedisNode } from "../redis-node";

const PLACES = Array.from({ length: 2500 }, (_, at) => [at / 1000, 0, `m${at}`]).flat();

test.each([
  "ZUNION 2 z z",
  "ZUNIONSTORE t 2 z z",
  "ZRANGESTORE t z 0 -1",
  "SORT z ALPHA",
  "SORT z ALPHA STORE t",
  "GEOSEARCHSTORE t z FROMLONLAT 0 0 BYRADIUS 900 km ASC",
  "GEORADIUS z 0 0 900 km STORE t",
  "DEBUG DIGEST",
  "COPY z t REPLACE",
  "DUMP z",
])("%s holds nothing after its client has left", (command) => {
  const node = new RedisNode();
  const { server, kv } = node;
  node.connect().call("GEOADD", "z", ...PLACES);
  // Every step of a command seems to take long.
  kv.clock.monotonicMs = () => {
    kv.clock.monotonic += 2;
    return kv.clock.monotonic;
  };
  for (let [turns, isAnswered] = [1, false]; !isAnswered; turns += 1 + (turns >> 1)) {
    const client = node.connect();
    client.send(command.split(" "));
    for (let turn = 0; turn < turns; turn++) node.turn();
    isAnswered = client.taken().length > 0;
    client.close();
    for (let turn = 0; turn < 200; turn++) node.turn();
    expect({
      turns,
      resultBytes: server.resultBytes,
      preparations: server.preparations.size,
      watchers: kv.evaluator.watches.watcherCount,
      views: kv.storage.statistics()["pinnedSnapshots"],
    }).toEqual({ turns, resultBytes: 0, preparations: 0, watchers: 0, views: 0 });
  }
});
