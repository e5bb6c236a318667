// The C++ tests, as one test. test/long/sanitizers.test.ts runs them under sanitizers.
import { runNativeTests } from "./native-tests";

/** It ends a hang. The build and the tests take up to nine minutes beside the simulators. */
const TIME_LIMIT_MS = 1_200_000;

test("the C++ tests of the storage core pass", () => runNativeTests([], TIME_LIMIT_MS), TIME_LIMIT_MS);
