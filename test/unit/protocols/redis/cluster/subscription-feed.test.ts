// The counts of subscribers that one node tells another, while messages are lost.
import type { BusMessage } from "../../../../../src/database/facade/bus/bus-message";
import type { Broadcasts } from "../../../../../src/database/facade/bus/broadcasts";
import { RemoteSubscriptions } from "../../../../../src/protocols/redis/pubsub/remote-subscriptions";
import { SubscriptionFeed } from "../../../../../src/protocols/redis/pubsub/subscription-feed";
import { TestScheduler } from "../../../database/kv/kv-node";

test("a node asks again if it has lost as many messages of a new table as it had got of the old one", () => {
  let subscribers = 1;
  let isLost = false;
  const linkTo = (node: number, told: (message: BusMessage) => void) =>
    ({
      peers: [node],
      connectedNodes: [node],
      tell: (_: number, message: BusMessage) => told(message),
    }) as unknown as Broadcasts;
  const remote = new RemoteSubscriptions(
    2,
    linkTo(1, () => feed.restart(2)),
  );
  const feed: SubscriptionFeed = new SubscriptionFeed(
    1,
    1000,
    {
      *names() {
        yield ["channel", "news"];
      },
      subscribersOf: () => subscribers,
    },
    linkTo(2, (message) => {
      if (message.kind === "subscriptions" && !isLost)
        remote.told(1, message.number, message.table, message.counts);
    }),
    new TestScheduler(),
  );
  feed.restart(2);
  expect(remote.subscribersOf("channel", "news")).toBe(1);
  subscribers = 5;
  isLost = true;
  feed.restart(2);
  isLost = false;
  for (let tenth = 0; tenth < 20; tenth++) {
    feed.refresh();
    remote.refresh();
  }
  expect(remote.subscribersOf("channel", "news")).toBe(5);
});
