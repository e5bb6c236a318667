// A client that listens to keyspace notifications. This file is shared by tests and holds no test.
import { NotificationClass } from "../../../../../src/protocols/redis/commands/key-events";
import { ConnectionNode } from "../connection-node";
import type { TestClient } from "../connection-node";

export const ALL = Object.values(NotificationClass).reduce((bits, bit) => bits | bit, 0);
export const EVENTS_ONLY =
  ALL & ~NotificationClass.keyspace & ~NotificationClass.newKey & ~NotificationClass.keyMiss;

export function listening(
  keyspaceEvents: number,
  options = {},
): { node: ConnectionNode; listener: TestClient } {
  const node = new ConnectionNode({ ...options, limits: { keyspaceEvents } });
  const listener = node.client();
  listener.send("PSUBSCRIBE __key*");
  listener.replies();
  return { node, listener };
}

/** The received events as "event key". */
export function told(listener: TestClient): string[] {
  return listener
    .replies()
    .map((reply) => (reply as string[]).slice(2))
    .map(([channel, key]) => `${channel!.replace("__keyevent@0__:", "")} ${key!}`);
}

/** Runs the commands to their end, however many loads and steps they need. */
export function asked(node: ConnectionNode, ...commands: string[]): void {
  const client = node.client();
  client.send(...commands, "PING the-end");
  for (let text = ""; !text.endsWith("the-end\r\n"); text = (text + client.text()).slice(-20)) {
    node.settle();
    node.loadAll();
    node.scheduler.pass(1);
  }
  client.close();
}

/** The events in the messages of a real redis-server, as "event key". */
export function eventsOf(frames: readonly string[]): string[] {
  return frames.map((frame) => /__keyevent@0__:(\w+)" \$"(.*)"\]$/.exec(frame)!.slice(1, 3).join(" "));
}
