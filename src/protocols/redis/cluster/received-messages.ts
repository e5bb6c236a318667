// Delivers a message that the server of another member has broadcast.
import type { BusMessage, LiveSettings } from "../../../database/facade/index";
import type { ClientPause } from "../clients/client-pause";
import type { Monitors } from "../clients/monitors";
import type { RemoteSubscriptions } from "../pubsub/remote-subscriptions";
import type { SubscriptionFeed } from "../pubsub/subscription-feed";
import type { Publisher } from "../pubsub/publisher";
import type { ScriptEngine } from "../scripting/script-engine";
import type { Subscriber } from "../table/context";

interface Receivers {
  readonly settings: LiveSettings;
  readonly monitors: Monitors;
  readonly pause: ClientPause;
  readonly publisher: Publisher<Subscriber>;
  readonly scripts: ScriptEngine;
  readonly subscriptionFeed: SubscriptionFeed;
  readonly remoteSubscriptions: RemoteSubscriptions;
}

export function deliver(message: BusMessage, to: Receivers): void {
  switch (message.kind) {
    case "published":
      return to.publisher.deliver(message.to, message.channel, message.payload);
    case "pause":
      return to.pause.pause(message.holds, message.durationMs);
    case "unpause":
      return to.pause.unpause();
    case "monitored":
      return to.monitors.show(message.line);
    case "monitor":
      return to.monitors.requested();
    case "scripts":
      return to.scripts.forgetAll();
    case "script": {
      const script = to.scripts.scriptOf(message.code);
      if (typeof script !== "string") to.scripts.remember(script);
      return;
    }
    case "subscriptions":
      if (!to.settings.clusterMode)
        to.remoteSubscriptions.told(message.node, message.number, message.table, message.counts);
      return;
    case "resubscribe":
      return to.subscriptionFeed.restart(message.node);
    default:
  }
}
