// Makes up for messages between the servers that were lost, or that a node has missed because it was not connected.
import type { AccessControl } from "../access/access-control";
import type { LiveSettings } from "../parameters/live-settings";
import type { SharedSettings } from "../parameters/shared-settings";
import type { RemoteSubscriptions } from "../pubsub/remote-subscriptions";
import type { SubscriptionFeed } from "../pubsub/subscription-feed";
import type { Broadcasts } from "./broadcasts";

interface SharedState {
  readonly access: AccessControl;
  readonly broadcasts: Broadcasts;
  readonly placement: { readonly readOnly?: { refresh(): void } };
  readonly settings: LiveSettings;
  readonly sharedSettings: SharedSettings;
  readonly subscriptionFeed: SubscriptionFeed;
  readonly remoteSubscriptions: RemoteSubscriptions;
}

export class PeerUpkeep {
  /** The nodes that were connected at the last call. */
  private greeted: readonly number[] = [];

  constructor(private readonly state: SharedState) {}

  /** Call this ten times a second. */
  run(): void {
    const { access, broadcasts, settings, sharedSettings, subscriptionFeed, remoteSubscriptions } =
      this.state;
    if (!broadcasts.areWanted) return;
    access.refresh();
    sharedSettings.refresh();
    this.state.placement.readOnly?.refresh();
    const { peers } = broadcasts;
    for (const node of peers.filter((each) => !this.greeted.includes(each))) {
      access.greet(node);
      sharedSettings.greet(node);
    }
    this.greeted = peers;
    if (settings.clusterMode) return;
    subscriptionFeed.refresh();
    remoteSubscriptions.refresh();
  }
}
