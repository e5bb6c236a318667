// The router of a node. Its routes are served on the router's port, and also on the manager's, because the console may only call its
// own origin. Their code is loaded for the first connection.
import type { ApiAccess } from "../../../database/access/index";
import type { Route } from "../../../protocols/http/index";
import type { Clock } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import type { HeldLimit } from "../../../protocols/listeners/index";
import type { FullNode } from "../../protocol-wiring/index";
import { ClusterRoutes } from "./cluster-routes";

export class NodeRouter {
  readonly cluster: ClusterRoutes;
  private loaded: Promise<readonly Route[]> | undefined;

  constructor(
    private readonly node: FullNode,
    private readonly options: {
      readonly config: ServerConfig;
      readonly clock: Clock;
      readonly logger: Logger;
    },
  ) {
    this.cluster = new ClusterRoutes(node, options.config, options.clock);
  }

  routes(access: ApiAccess, unread: HeldLimit): Promise<readonly Route[]> {
    this.loaded ??= this.load(access, unread);
    return this.loaded;
  }

  /** The node stops. Requests that wait for data get their 503 while their connections are still open. */
  stop(): void {
    const { connected, own } = this.node.redis.clientList;
    for (const client of own.values())
      if (client.isBlocked && !connected.has(client.id)) client.finishAndClose();
  }

  private async load(access: ApiAccess, unread: HeldLimit): Promise<readonly Route[]> {
    const { routerRoutes } = await import("../../../protocols/http/index.js");
    const { nodeBackend } = await import("./node-backend.js");
    return routerRoutes(nodeBackend(this.node, this.cluster, access, this.options.logger), unread);
  }
}
