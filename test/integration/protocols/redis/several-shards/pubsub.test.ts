// The tests of test/compat/pubsub.test.ts, on a server with three shards.
import "./three-shards";
import "../../../../compat/pubsub.test";
