// The tests of test/compat/access.test.ts, on a server with three shards.
import "./three-shards";
import "../../../../compat/access.test";
