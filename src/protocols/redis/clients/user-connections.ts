// Ends connections whose user was deleted. Rights are checked for each command, but some clients get data without sending one: subscribers,
// monitors, and those that wait for data. Their connections also end when the user is disabled, or loses the right to that data.
import { allowsChannel, denialOf } from "../access/permission";
import type { User, UserRules, UsersListener } from "../../../database/access/index";
import type { PathServer } from "../path/client";
import type { Client } from "../path/client";

type Server = Pick<PathServer, "access" | "clients" | "subscriptions" | "table">;

const SUBSCRIBING = { channel: "subscribe", pattern: "psubscribe", shard: "ssubscribe" } as const;

export class UserConnections implements UsersListener {
  constructor(private readonly server: Server) {}

  deleted(user: User): void {
    this.endLogins(user, true);
  }

  /** A library sends its password only when it connects. So the connection ends, unless its client has sent none and only runs commands. */
  endLogins(user: User, hadPassword: boolean): void {
    const { defaultUser } = this.server.access.users;
    for (const client of this.clientsOf(user)) {
      if (!client.authenticated && user === defaultUser) continue;
      client.user = defaultUser;
      client.authenticated = false;
      if (hadPassword || user !== defaultUser || isListening(client)) client.finishAndClose();
    }
  }

  changed(user: User, before: UserRules): void {
    const wasDisabled = before.isEnabled && !user.rules.isEnabled;
    if (user.allowsAll && !wasDisabled) return;
    for (const client of this.clientsOf(user)) {
      if (isListening(client) && (wasDisabled || !this.mayListen(client))) client.finishAndClose();
    }
  }

  private mayListen(client: Client): boolean {
    const { user, args } = client;
    if (client.isMonitor && !mayRun(user, "monitor")) return false;
    if (client.isSubscribed && !this.mayStaySubscribed(client)) return false;
    const awaiting = waitsForData(client) ? this.server.table.resolve(args) : undefined;
    return awaiting === undefined || denialOf(user, awaiting, args) === undefined;
  }

  private *clientsOf(user: User): Iterable<Client> {
    for (const client of this.server.clients.values()) if (client.user === user) yield client;
  }

  private mayStaySubscribed(client: Client): boolean {
    const { subscriptions } = this.server;
    const { selectors } = client.user.rules;
    return (["channel", "pattern", "shard"] as const).every((kind) =>
      subscriptions
        .namesOf(kind, client)
        .every((name) =>
          selectors.some(
            (selector) =>
              selector.commands.allows(SUBSCRIBING[kind], name) &&
              allowsChannel(selector, name, kind === "pattern"),
          ),
        ),
    );
  }
}

function isListening(client: Client): boolean {
  return client.isSubscribed || client.isMonitor || waitsForData(client);
}

function waitsForData({ unblock, homeNode }: Client): boolean {
  return unblock !== undefined && homeNode === undefined;
}

function mayRun({ rules }: User, command: string): boolean {
  return rules.selectors.some((selector) => selector.commands.allows(command, undefined));
}
