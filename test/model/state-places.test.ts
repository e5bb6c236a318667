import { StatePlaces } from "./state-places";

test("equal states share a place, and others do not, even if their hashes are equal", () => {
  // The hash ignores fractions, the end of a name, and the difference between false, null and undefined.
  const states = (): unknown[] => [
    { a: [0.25] },
    { a: [0.5] },
    { ab: undefined },
    { ac: false },
    { ac: null },
    { ac: undefined },
    { a: [] },
    { a: {} },
  ];
  const places = new StatePlaces<unknown>();
  const inOrder = [...states().keys()];
  expect(states().map((state) => places.placeOf(state))).toEqual(inOrder);
  expect(states().map((state) => places.placeOf(state))).toEqual(inOrder);
});
