// The C++ tests, compiled with sanitizers. The first finding of a sanitizer ends the run and fails this test.
import { runNativeTests } from "../native/native-tests";

const TIME_LIMIT_MS = 1_800_000;

test("the C++ tests pass under address and undefined-behaviour sanitizers", () => {
  runNativeTests(["--sanitize"], TIME_LIMIT_MS);
});

test("the I/O threads pass under ThreadSanitizer", () => {
  runNativeTests(["--races"], TIME_LIMIT_MS);
});
