// The C++ tests, as one test. test/long/sanitizers.test.ts runs them under sanitizers.
import { runNativeTests } from "./native-tests";

const TIME_LIMIT_MS = 540_000;

test("the C++ tests of the storage core pass", () => runNativeTests([], TIME_LIMIT_MS), TIME_LIMIT_MS);
