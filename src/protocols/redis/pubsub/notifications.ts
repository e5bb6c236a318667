// Keyspace notifications: events about keys, published on special channels while notify-keyspace-events asks for them.
//
// Commands report their effects with `notify` (src/protocols/redis/commands/key-events.ts). Expired and newly created keys are reported by kv/. Events are published
// in that order when the evaluation ends, and reach subscribers once its batch is committed.
//
// In cluster mode, clients subscribe on every master, as for Redis Cluster. So there an event stays on the node that has run the command.
import type { ByteString } from "../../../base/primitives/index";
import { KeyspaceEvent } from "../../../database/facade/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { Announcement, AwaitedBatch, KeyEvents, Session, ValueTexts } from "../../../database/kv/index";

const PLACES = KeyspaceEvent.keyspace | KeyspaceEvent.keyevent;

/** A session or a connection. It runs the announcement when the evaluation ends, unless that is taken back. */
interface Announcer {
  announce(announcement: Announcement): void;
}

/** The publisher, for any kind of subscriber. */
interface EventPublisher {
  publish(kind: "channel", channel: ByteString, payload: ByteString, awaited?: AwaitedBatch): void;
  deliver(kind: "channel", channel: ByteString, payload: ByteString, awaited?: AwaitedBatch): void;
}

export class Notifications implements KeyEvents {
  private readonly settings: LiveSettings;
  private readonly publisher: EventPublisher;

  constructor(
    settings: LiveSettings,
    publisher: EventPublisher,
    readonly texts: ValueTexts,
  ) {
    this.settings = settings;
    this.publisher = publisher;
  }

  get wantsCreated(): boolean {
    return this.wants(KeyspaceEvent.newKey);
  }

  get wantsPrevious(): boolean {
    return this.wants(KeyspaceEvent.newKey | KeyspaceEvent.expired);
  }

  created(session: Session, database: number, key: ByteString): void {
    this.tell(session, database, "new", key);
  }

  expired(session: Session, database: number, key: ByteString): void {
    if (this.wants(KeyspaceEvent.expired)) this.tell(session, database, "expired", key);
  }

  evicted(session: Session, database: number, key: ByteString): void {
    if (this.wants(KeyspaceEvent.evicted)) this.tell(session, database, "evicted", key);
  }

  fieldsExpired(session: Session, database: number, key: ByteString, wereAll: boolean): void {
    if (this.wants(KeyspaceEvent.hash)) this.tell(session, database, "hexpired", key);
    if (wereAll && this.wants(KeyspaceEvent.generic)) this.tell(session, database, "del", key);
  }

  /** Publishes an event at the end of the evaluation, on the channels that are turned on. */
  tell(announcer: Announcer, database: number, event: string, key: ByteString): void {
    const places = this.settings.keyspaceEvents & PLACES;
    if (places === 0) return;
    announcer.announce((awaited) => {
      const { publisher } = this;
      const send = this.settings.clusterMode ? "deliver" : "publish";
      if ((places & KeyspaceEvent.keyspace) !== 0) {
        publisher[send]("channel", `__keyspace@${database}__:${key}`, event, awaited);
      }
      if ((places & KeyspaceEvent.keyevent) !== 0) {
        publisher[send]("channel", `__keyevent@${database}__:${event}`, key, awaited);
      }
    });
  }

  private wants(eventClass: number): boolean {
    return (this.settings.keyspaceEvents & eventClass) !== 0 && (this.settings.keyspaceEvents & PLACES) !== 0;
  }
}
