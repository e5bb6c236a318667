import { RdbInput, RdbType, StreamReader } from "../../../../src/formats/rdb/index";

test("a group whose pending entries would exceed the memory is refused before they are read", () => {
  // One group "g" with the last id 0-0 and a number of pending entries. No consumers follow.
  const groupsWith = (pending: number) => [
    ...new StreamReader(new RdbInput(Buffer.of(1, 1, 103, 0, 0, pending, 0), 0), RdbType.stream).groups(1000),
  ];
  expect(groupsWith(0)).toMatchObject([{ name: "g" }]);
  expect(() => groupsWith(63)).toThrow("takes too much memory");
});
