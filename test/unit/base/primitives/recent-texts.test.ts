// The strings of words that come again and again.
import { RecentTexts, SeededRandom } from "../../../../src/base/primitives/index";

test("a recent text is returned only for exactly the same bytes", () => {
  const random = new SeededRandom(1);
  const bytes = Buffer.alloc(80, "a");
  const texts = new RecentTexts(bytes);
  const wrong: string[] = [];
  for (let round = 0; round < 20_000; round++) {
    const changed = random.below(bytes.length);
    if (random.chance(0.5)) bytes[changed] = 0xff;
    const start = random.below(8);
    const end = start + random.below(72);
    if (texts.of(start, end) !== bytes.toString("latin1", start, end))
      wrong.push(`${round}: ${start} to ${end}`);
    bytes[changed] = 0x61;
  }
  expect(wrong).toEqual([]);
});
