// The tests of test/compat/applications/node-redis.test.ts, on a server with three shards.
import "./three-shards";
import "../../../../compat/applications/node-redis.test";
