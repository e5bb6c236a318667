// The work that a server does by the clock: ten times a second it checks the leaders and other nodes and samples its figures, and once a
// second it checks its clients.
import { memoryFigures } from "./accounting/memory-figures";
import type { TrafficRates } from "./accounting/traffic-rates";
import { ClientWatch } from "./clients/client-watch";
import type { Strangers } from "./clients/strangers";
import { PeerUpkeep } from "./cluster/peer-upkeep";
import type { CommandForwarder } from "./forwarding/command-forwarder";
import type { SubscriptionFeed } from "./pubsub/subscription-feed";
import type { ServerContext } from "./table/context";

const SAMPLE_MS = 100;
/** Measuring memory takes a tenth of a millisecond, so it is done less often. */
const SAMPLES_PER_MEMORY_LOOK = 20;

interface SampledServer extends ServerContext {
  readonly forwarder: CommandForwarder | undefined;
  readonly rates: TrafficRates;
  readonly strangers: Strangers;
  readonly subscriptionFeed: SubscriptionFeed;
}

export class PeriodicWork {
  private readonly watch: ClientWatch;
  private readonly peerUpkeep: PeerUpkeep;
  private cancel: (() => void) | undefined;
  private samples = 0;

  constructor(private readonly server: SampledServer) {
    this.watch = new ClientWatch(server);
    this.peerUpkeep = new PeerUpkeep(server);
  }

  start(): void {
    this.watch.start();
    this.schedule();
  }

  stop(): void {
    this.cancel?.();
    this.watch.stop();
  }

  private schedule(): void {
    this.cancel = this.server.scheduler.after(SAMPLE_MS, () => {
      this.sample();
      this.schedule();
    });
  }

  private sample(): void {
    const { server } = this;
    server.leaderChanged();
    server.forwarder?.checkLeaders();
    server.tracking.catchUp();
    server.monitors.refresh();
    this.peerUpkeep.run();
    server.rates.sample(server.statistics, server.clock.monotonicMs());
    if (this.samples++ % SAMPLES_PER_MEMORY_LOOK === 0) memoryFigures(server);
    server.strangers.expire();
  }
}
