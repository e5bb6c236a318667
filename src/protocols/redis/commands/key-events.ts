// How commands report their effects on keys to the clients that subscribed to keyspace events.
import type { ByteString } from "../../../base/primitives/index";
import { KeyspaceEvent } from "../../../database/facade/index";
import type { DataContext } from "../table/data-context";

/** The bits of the setting `keyspaceEvents`. */
export { KeyspaceEvent as NotificationClass };

/**
 * Reports the effect of an evaluated command on a key, by default in the connection's own database. Costs one
 * comparison while this class of events is off.
 */
export function notify(
  context: DataContext,
  eventClass: number,
  event: string,
  key: ByteString,
  database = context.connection.database,
): void {
  const { server, reader } = context;
  if ((server.settings.keyspaceEvents & eventClass) === 0) return;
  server.notifications.tell(reader, database, event, key);
}

/** Whether any event is published. Ask first if a key would be converted to text only for `notify`. */
export function tellsEvents({ server }: DataContext): boolean {
  return server.settings.keyspaceEvents !== 0;
}
