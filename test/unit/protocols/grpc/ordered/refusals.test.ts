// The messages about keys that obstruct a transaction.
import { errorsOf } from "../../../../../src/protocols/grpc/ordered/refusals";

test("a binary key is named in printable characters", () => {
  expect(
    errorsOf({ status: "obstructed", obstacles: [{ key: 'a\0"\\\xff', reason: "newer" }] }),
  ).toMatchObject([{ message: expect.stringContaining(String.raw`The key "a\x00\x22\x5c\xff" `) as string }]);
});
