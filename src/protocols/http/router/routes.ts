// The routes of a cluster as JSON. Nodes serve them, `basalt router` caches them, and a catalog mirror publishes them. Fields may be
// added. Any other change needs another `format`.
import { Type } from "@sinclair/typebox";
import type { Static } from "@sinclair/typebox";
import { TypeCompiler } from "@sinclair/typebox/compiler";
import { orNull } from "../server/index";

const ID = Type.String();

export const ROUTES = Type.Object(
  {
    format: Type.Literal(1),
    cluster_id: Type.String(),
    version: Type.Integer({ description: "Of the catalog. Leaders and nodes change without it" }),
    slots: Type.Array(Type.Object({ first: Type.Integer(), last: Type.Integer(), shard_id: ID })),
    ordered_keys: Type.Array(Type.Object({ start: Type.String(), end: Type.String(), shard_id: ID }), {
      description: "The borders are base64. An empty end stands for none",
    }),
    shards: Type.Array(
      Type.Object({
        id: ID,
        leader: orNull(ID),
        replicas: Type.Array(ID),
        current_replicas: Type.Array(ID, { description: "Those that lag less than --max-replica-lag" }),
      }),
    ),
    nodes: Type.Array(
      Type.Object({
        id: ID,
        zone: Type.String(),
        router_url: orNull(Type.String({ pattern: "^https?://[^/]+$" })),
      }),
    ),
    served_by: Type.String({ description: "The node that has described the cluster; empty in a mirror" }),
  },
  { title: "Routes" },
);

export type Routes = Static<typeof ROUTES>;

/** Throws unless the text has routes in a known format. */
export function parseRoutes(text: string): Routes {
  const routes: unknown = JSON.parse(text);
  if (TypeCompiler.Compile(ROUTES).Check(routes)) return routes;
  throw new Error("The routes have a format that this release does not know.");
}
