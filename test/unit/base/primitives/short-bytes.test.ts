// Tests the copy of arguments, which remembers the last buffer that it has read.
import { SeededRandom, WordCopier } from "../../../../src/base/primitives/index";

test("arguments of any length are copied from changing buffers, also from parts of larger ones", () => {
  const random = new SeededRandom(1);
  const copier = new WordCopier();
  const sources = [random.bytes(400), random.bytes(900).subarray(301), random.bytes(70_000)];
  const bytes = Buffer.alloc(300);
  const target = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset) };
  for (let length = 0; length < 200; length++) {
    const source = random.pick(sources);
    const start = random.below(200);
    bytes.fill(0);
    copier.copy(source, start, length, target, 3);
    const copied = source.subarray(start, start + length);
    expect(bytes).toEqual(Buffer.concat([Buffer.alloc(3), copied], bytes.length));
  }
});
