// Makes `toBe` and `toEqual` cheap when they pass. Jest's `expect` first builds about 250 closures and records a stack, which
// takes a tenth of a millisecond. Every other matcher, and every comparison that fails, still goes to Jest.
import { equals, iterableEquality } from "@jest/expect-utils";

const jestExpect = expect;

/** Lets Jest report the difference, at the line of the test. */
function reportedBy(assertion: () => void, caller: (expected: unknown) => void): void {
  try {
    assertion();
  } catch (error) {
    Error.captureStackTrace(error as Error, caller);
    throw error;
  }
}

function quickExpect(actual: unknown): object {
  const toBe = (expected: unknown): void => {
    if (!Object.is(actual, expected)) reportedBy(() => jestExpect(actual).toBe(expected), toBe);
  };
  const toEqual = (expected: unknown): void => {
    if (!equals(actual, expected, [iterableEquality]))
      reportedBy(() => jestExpect(actual).toEqual(expected), toEqual);
  };
  return new Proxy(
    { toBe, toEqual },
    { get: (quick, name): unknown => Reflect.get(name in quick ? quick : jestExpect(actual), name) },
  );
}

Object.assign(globalThis, { expect: Object.assign(quickExpect, jestExpect) });
