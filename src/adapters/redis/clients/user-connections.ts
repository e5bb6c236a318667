// Ends connections whose user was deleted, or has lost a channel that the client is subscribed to.
import { allowsChannel } from "../access/permission";
import type { User, UsersListener } from "../../../access/index";
import type { ClientContext, ServerContext } from "../table/context";

type Server = Pick<ServerContext, "access" | "clients" | "subscriptions">;

export class UserConnections implements UsersListener {
  constructor(private readonly server: Server) {}

  deleted(user: User): void {
    for (const client of this.clientsOf(user)) {
      client.user = this.server.access.users.defaultUser;
      client.authenticated = false;
      client.finishAndClose();
    }
  }

  changed(user: User): void {
    if (user.allowsAll || this.server.subscriptions.isEmpty) return;
    for (const client of this.clientsOf(user)) {
      if (client.isSubscribed && !this.mayStaySubscribed(client)) client.finishAndClose();
    }
  }

  private *clientsOf(user: User): Iterable<ClientContext> {
    for (const client of this.server.clients.values()) if (client.user === user) yield client;
  }

  private mayStaySubscribed(client: ClientContext): boolean {
    const { subscriptions } = this.server;
    const { selectors } = client.user.rules;
    return (["channel", "pattern", "shard"] as const).every((kind) =>
      subscriptions
        .namesOf(kind, client)
        .every((name) => selectors.some((selector) => allowsChannel(selector, name, kind === "pattern"))),
    );
  }
}
