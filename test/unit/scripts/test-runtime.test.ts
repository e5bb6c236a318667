// The quick `expect` of scripts/test-runtime/ must never pass a comparison that Jest's own would fail.

function failureOf(assertion: () => void): Error {
  try {
    assertion();
  } catch (error) {
    return error as Error;
  }
  throw new Error("The assertion has passed.");
}

test.each<[unknown, unknown]>([
  [1, "1"],
  [0, -0],
  [null, undefined],
  [[1, 2], [1]],
  [{ a: { b: 1 } }, { a: { b: 2 } }],
  [new Map([[1, 2]]), new Map([[1, 3]])],
  [new Set([1]), new Set([2])],
  [Buffer.from("a"), Buffer.from("b")],
  ["a", expect.any(Number)],
])("toEqual and toBe refuse %p for %p", (actual, expected) => {
  expect(failureOf(() => expect(actual).toEqual(expected)).message).toContain("toEqual");
  expect(failureOf(() => expect(actual).toBe(expected)).message).toContain("toBe");
});

test("toBe refuses a copy, and the stack begins in the test", () => {
  const { stack } = failureOf(() => expect({}).toBe({}));
  expect(/^ +at .*/m.exec(stack!)![0]).toContain("test-runtime.test");
});

test("other matchers are Jest's own", async () => {
  expect(failureOf(() => expect(1).not.toBe(1)).message).toContain("not");
  await expect(Promise.reject(new Error("no"))).rejects.toThrow("no");
});
