// The bytes of a command that arrives in many chunks.
import { GatheredBytes } from "../../../../src/formats/resp/gathered-bytes";

test("a command of many long arguments is copied only a few times", () => {
  const gathered = new GatheredBytes();
  const chunk = Buffer.alloc(1000);
  let copiedBytes = 0;
  for (let at = 0; at < 1000; at++) {
    const { buffer, length } = gathered;
    gathered.append(chunk, 0, chunk.length, 100);
    if (gathered.buffer !== buffer) copiedBytes += length;
  }
  expect(copiedBytes).toBeLessThan(6 * gathered.length);
});
