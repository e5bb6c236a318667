// Keys are watched from the end of an evaluation on. A long write may end much later, or never.
import { Watcher } from "../../../../../src/database/kv/index";
import type { Steps } from "../../../../../src/database/kv/index";
import { KvNode } from "../kv-node";

test.each(["goes on", "is dropped"])(
  "a watcher that ends within a long write that %s leaves nothing",
  (fate) => {
    const node = new KvNode();
    node.lead();
    const { longWrites, watches } = node.evaluator;
    const [leaving, staying] = [new Watcher(), new Watcher()];
    const key = { logical: 0, physical: 0, userKey: "k", seen: null };
    let goOn = (): void => undefined;
    longWrites.run(
      function* (): Steps {
        for (const watcher of [leaving, staying]) watches.watch(watcher, key);
        yield (resume) => {
          goOn = resume;
        };
      },
      () => undefined,
    );
    node.settle();
    leaving.end();
    if (fate === "goes on") goOn();
    else {
      longWrites.lost();
      watches.evaluated(true);
    }
    expect([watches.watcherCount, leaving.keys.length, staying.keys.length]).toEqual([1, 0, 1]);
    staying.end();
    expect(watches.isEmpty).toBe(true);
  },
);
