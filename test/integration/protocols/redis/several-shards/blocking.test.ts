// The tests of test/compat/blocking.test.ts, on a server with three shards.
import "./three-shards";
import "../../../../compat/blocking.test";
