// Asks the addon itself, because a query hides a graph's unreachable parts: if it finds too few vectors, it compares all.
import { searchAddon } from "../../../../src/storage/addon/index";
import { SeededRandom } from "../../../../src/base/primitives/index";

const COUNT = 2000;
const random = new SeededRandom(1);

/** Builds a graph with four threads, and counts the vectors that the broadest search does not reach. */
function unreachable(dimensions: number, numberAt: (at: number) => number): number {
  const shape = { dimensions, type: 0, isEuclidean: true, isScaled: false };
  const graph = { links: 16, breadth: 64, threads: 4 };
  const vectors = new (searchAddon().Vectors)({ ...shape, ...graph, generation: 0, count: 0, prefix: "" });
  try {
    const numbers = Float32Array.from({ length: COUNT * dimensions }, (_, at) => numberAt(at));
    const ids = Float64Array.from({ length: COUNT }, (_, at) => at + 1);
    vectors.add(ids, Buffer.from(numbers.buffer));
    vectors.link(COUNT);
    const pairs = vectors.nearest(new Float32Array(dimensions), COUNT, COUNT, 60_000, undefined);
    return COUNT - pairs.length / 2;
  } finally {
    vectors.close();
  }
}

test.each([
  ["on a line, in order", 1, (at: number) => at + 1],
  ["at random", 8, () => random.fraction()],
])("threads that insert vectors %s cut none of them off", (_, dimensions, numberAt) => {
  for (let round = 0; round < 10; round++) expect(unreachable(dimensions, numberAt)).toBe(0);
});
