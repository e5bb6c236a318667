// The client has its own copy of the manager's types, because it imports no other room. This file compiles only while they fit.
import type { Static, TObject } from "@sinclair/typebox";
import * as shapes from "../../../src/adapters/http/manager/shapes";
import type * as client from "../../../src/client/index";

/** Accepts a schema only if each of its values is a `Reply`. */
function describes<Reply>() {
  return <Schema extends TObject>(
    schema: Schema & (Static<Schema> extends Reply ? unknown : never),
  ): TObject => schema;
}

test("the server always sends every field that the client's types promise", () => {
  const schemas = [
    describes<client.Shard>()(shapes.SHARD),
    describes<client.ShardMetrics>()(shapes.SHARD_METRICS),
    describes<client.ClusterHealth>()(shapes.CLUSTER_HEALTH),
    describes<client.ClusterNode>()(shapes.NODE),
    describes<client.Catalog>()(shapes.CATALOG),
    describes<client.Job>()(shapes.JOB),
    describes<client.Failover>()(shapes.FAILOVER),
    describes<client.FailoverStatus>()(shapes.FAILOVER_STATUS),
    describes<client.Balancer>()(shapes.BALANCER),
    describes<client.ClusterEvent>()(shapes.EVENT),
    describes<{ samples: client.TrafficSample[] }>()(shapes.TRAFFIC),
    describes<client.Identity>()(shapes.ME),
    describes<client.User>()(shapes.USER),
    describes<client.AccessKey>()(shapes.ACCESS_KEY),
    describes<client.AuditEntry>()(shapes.AUDIT_ENTRY),
  ];
  for (const { required, properties } of schemas) expect(required).toEqual(Object.keys(properties));
});
