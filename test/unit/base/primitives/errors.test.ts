// Tests error codes, causes and assertions.
import { AssertionFailure, BasaltError, assert, errorText } from "../../../../src/base/primitives/index";

test("a BasaltError carries its code, its cause and whether a retry may help", () => {
  const cause = new Error("disk");
  const error = new BasaltError("STORAGE_FAILED", "The disk failed.", { retryable: true, cause });
  expect([error.code, error.retryable, error.cause, error.message]).toEqual([
    "STORAGE_FAILED",
    true,
    cause,
    "The disk failed.",
  ]);
  expect(error).toBeInstanceOf(Error);
  const plain = new BasaltError("X", "y");
  expect([plain.retryable, "cause" in plain]).toEqual([false, false]);
});

test("an assertion that does not hold throws an AssertionFailure with its sentence", () => {
  expect(() => assert(1, "fine")).not.toThrow();
  expect(() => assert(0, "it holds")).toThrow(AssertionFailure);
  expect(() => assert(0, "it holds")).toThrow("internal invariant broken: it holds");
});

test("errorText gives the message of an Error and the text of any other thrown value", () => {
  expect([errorText(new Error("a")), errorText("b"), errorText(undefined)]).toEqual(["a", "b", "undefined"]);
});
