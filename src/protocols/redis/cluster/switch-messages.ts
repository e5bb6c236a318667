// Tells Sentinel clients about a new leader, by the messages that Redis Sentinel publishes after a failover:
//
//     +switch-master mymaster 10.0.0.1 6379 10.0.0.2 6379        old and new master
//     +slave slave 10.0.0.1:6379 10.0.0.1 6379 @ mymaster …      one for each replica
//
// Every node sends them to its own clients as soon as it knows the leader. ioredis and Jedis wait for the first message,
// and node-redis for the second.
import type { ByteString } from "../../../base/primitives/index";
import type { MasterNames } from "./master-names";
import type { Endpoint, Topology } from "./topology";

/** Finding an address is costly, and that of the same leader hardly ever changes. */
const CALLS_PER_ADDRESS_CHECK = 10;

interface MessagePublisher {
  deliver(kind: "channel", channel: ByteString, payload: ByteString): void;
}

export class SwitchMessages {
  private readonly topology: Topology;
  private readonly names: MasterNames;
  private readonly publisher: MessagePublisher;
  /** The last leader that clients know. */
  private announced: Endpoint | undefined;
  private announcedNode = 0;
  private lacksAddress = true;
  private calls = 0;

  constructor(topology: Topology, names: MasterNames, publisher: MessagePublisher) {
    this.topology = topology;
    this.names = names;
    this.publisher = publisher;
  }

  leaderChanged(): void {
    if (this.topology.view.leader !== this.announcedNode) this.announce();
  }

  /** A node's address is no event. It may change, or become known after the node's election. Call this often. */
  checkAddress(): void {
    if (this.lacksAddress || ++this.calls % CALLS_PER_ADDRESS_CHECK === 0) this.announce();
  }

  private announce(): void {
    const { topology } = this;
    this.lacksAddress = topology.view.leader !== 0;
    const { master } = topology;
    if (!topology.hasLeader || master === undefined) return;
    // All subscribers get the same message. It names ports with TLS only if there are no others.
    const subscriber = { localAddress: "", isEncrypted: master.redisPort === 0 };
    if (!topology.serves(master, subscriber)) return;
    this.lacksAddress = false;
    this.announcedNode = master.id;
    const before = this.announced;
    const now = topology.endpointOf(master, subscriber);
    this.announced = now;
    if (before === undefined || (before.host === now.host && before.port === now.port)) return;
    const replicas = topology.replicaServers.map((member) => topology.endpointOf(member, subscriber));
    for (const name of this.names.all) {
      this.publish("+switch-master", `${name} ${before.host} ${before.port} ${now.host} ${now.port}`);
      for (const { host, port } of replicas) {
        this.publish("+slave", `slave ${host}:${port} ${host} ${port} @ ${name} ${now.host} ${now.port}`);
      }
    }
  }

  private publish(channel: string, message: ByteString): void {
    this.publisher.deliver("channel", channel, message);
  }
}
