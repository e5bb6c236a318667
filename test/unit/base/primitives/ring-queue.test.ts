// Compares the ring queue with an array while it grows and wraps around.
import { RingQueue, SeededRandom } from "../../../../src/base/primitives/index";

test("the queue behaves like an array under random pushes, shifts and clears", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed);
    const queue = new RingQueue<number>(random.between(1, 9));
    const model: number[] = [];
    for (let step = 0; step < 500; step++) {
      // Alternate between growing and draining, so that the ring wraps at several sizes.
      if (random.chance(step % 100 < 60 ? 0.7 : 0.3)) {
        queue.push(step);
        model.push(step);
      } else if (random.chance(0.02)) {
        queue.clear();
        model.length = 0;
      } else {
        expect(queue.shift()).toBe(model.shift());
      }
      expect([queue.length, queue.peek(), queue.last()]).toEqual([model.length, model[0], model.at(-1)]);
      const offset = random.below(8);
      expect(queue.at(offset)).toBe(model[offset]);
    }
  }
});

test("the queue keeps no reference to an item after its shift", () => {
  const queue = new RingQueue<object>(2);
  queue.push({});
  queue.shift();
  expect(JSON.stringify(queue)).not.toContain("{}");
});
