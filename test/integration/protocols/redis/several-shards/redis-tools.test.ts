// The tests of test/compat/applications/redis-tools.test.ts, on a server with three shards.
import "./three-shards";
import "../../../../compat/applications/redis-tools.test";
