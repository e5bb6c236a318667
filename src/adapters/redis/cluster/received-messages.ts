// Delivers a message that the server of another member has broadcast.
import type { DataLimit } from "../../../kv/index";
import type { ClientPause } from "../clients/client-pause";
import type { AccessControl } from "../access/access-control";
import type { Monitors } from "../clients/monitors";
import type { ParameterRegistry } from "../parameters/parameter-registry";
import type { SharedSettings } from "../parameters/shared-settings";
import type { RemoteSubscriptions } from "../pubsub/remote-subscriptions";
import type { SubscriptionFeed } from "../pubsub/subscription-feed";
import type { Publisher } from "../pubsub/publisher";
import type { ScriptEngine } from "../scripting/script-engine";
import type { ClientContext } from "../table/context";
import type { Broadcasts } from "./broadcasts";
import { decodeBusMessage } from "./bus-message";
import type { Confirmations } from "./confirmations";

interface Receivers {
  readonly isStopped: boolean;
  readonly access: AccessControl;
  readonly broadcasts: Broadcasts;
  readonly dataLimit: DataLimit;
  readonly monitors: Monitors;
  readonly pause: ClientPause;
  readonly publisher: Publisher<ClientContext>;
  readonly scripts: ScriptEngine;
  readonly confirmations: Confirmations;
  readonly parameters: ParameterRegistry;
  readonly sharedSettings: SharedSettings;
  readonly subscriptionFeed: SubscriptionFeed;
  readonly remoteSubscriptions: RemoteSubscriptions;
}

/** These are no broadcasts, so the statistics leave them out. */
const ONLY_FOR_THIS_NODE = new Set<string | undefined>([
  "catchUp",
  "confirm",
  "confirmed",
  "subscriptions",
  "resubscribe",
  "ownSettings",
  "groupSizes",
]);

/** Messages of later versions are ignored. */
export function deliver(bytes: Buffer, to: Receivers): void {
  const message = decodeBusMessage(bytes);
  if (!ONLY_FOR_THIS_NODE.has(message?.kind)) to.broadcasts.statistics.receivedTotal++;
  // These write to the storage, which may have failed. The node finds them in the log when it is back.
  if (to.isStopped && (message?.kind === "users" || message?.kind === "sharedSettings")) return;
  switch (message?.kind) {
    case "published":
      return to.publisher.deliver(message.to, message.channel, message.payload);
    case "pause":
      return to.pause.pause(message.holds, message.durationMs);
    case "unpause":
      return to.pause.unpause();
    case "users":
      return to.access.told(message.changes);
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
    case "catchUp":
      return to.confirmations.catchUp.to(message.number);
    case "confirm":
      return to.confirmations.asked(message.node, message.number);
    case "confirmed":
      return to.confirmations.answered(message.node, message.number);
    case "subscriptions":
      if (!to.parameters.settings.clusterMode)
        to.remoteSubscriptions.told(message.node, message.number, message.table, message.counts);
      return;
    case "resubscribe":
      return to.subscriptionFeed.restart(message.node);
    case "sharedSettings":
      return to.sharedSettings.take(message.settings);
    case "ownSettings":
      return void to.parameters.set(message.pairs);
    case "groupSizes":
      return to.dataLimit.told(message.sizes);
    case undefined:
  }
}
