// Tests the memory that the requests of a port for gRPC, DynamoDB or HTTP may hold.
import { fitsInto } from "../../../../src/protocols/listeners/index";
import { portShare } from "../../../../src/server/process/memory/memory-budget";

const MIB = 2 ** 20;

test.each([64, 256, 512, 1024, 100_000])(
  "with %d MiB, one request may hold 256 MiB, and no more",
  (memory) => {
    const share = portShare({ memory: memory * MIB });
    expect(fitsInto(share, 256 * MIB, 256 * MIB)).toBe(true);
    expect(fitsInto(share, 256 * MIB + 1, 256 * MIB + 1)).toBe(false);
  },
);

test("a large request may exceed the share beside small ones, but many requests may not", () => {
  const share = portShare({ memory: 256 * MIB });
  expect(fitsInto(share, 200 * MIB, 190 * MIB)).toBe(true);
  expect(fitsInto(share, 64 * MIB, 16 * MIB)).toBe(true);
  expect(fitsInto(share, 65 * MIB, 16 * MIB)).toBe(false);
});
