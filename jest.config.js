// tsc compiles the tests together with the rest of the tree, and Jest runs the output unchanged.
const { readFileSync } = require("node:fs");

// Many servers of tests run at once. None of them opens the default port for ordered keys unless its test asks for it.
process.env.BASALT_ADMIN_PORT = "off";
process.env.BASALT_KV_PORT = "off";
process.env.BASALT_DYNAMODB_PORT = "off";
process.env.BASALT_ROUTER_PORT = "off";
process.env.BASALT_MANAGER_PORT = "off";
process.env.BASALT_MANAGER_METRICS_PORT = "off";
// Each node of each cluster would spend seconds on it.
process.env.BASALT_REHEARSE = "no";
// AWS's SDK must never look for credentials on the network.
process.env.AWS_EC2_METADATA_DISABLED = "true";

// scripts/test chooses the tier: quick, slow or long. Without one, the quick and the slow files are both found.
const tier = process.env.BASALT_TEST_TIER;
const long = tier === "long";
const preload = (path) => {
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} --require ${JSON.stringify(path)}`;
};
if (process.env.BASALT_TEST_COVERAGE) {
  // Cached bytecode has no counters, so `npm run coverage` does without. Jest runs a single file in this process.
  const recorder = `${__dirname}/build/scripts/coverage/recorder.js`;
  preload(recorder);
  require(recorder);
} else if (!long) {
  // Both shorten the start of each process that a test runs. The certificates are for hosts that these tests never reach.
  preload(`${__dirname}/build/scripts/test-runtime/code-cache.js`);
  delete process.env.NODE_EXTRA_CA_CERTS;
}
const slow = tier === "slow";
const slowFiles = readFileSync(`${__dirname}/test/slow-files.txt`, "utf8")
  .match(/^[^#\n].*/gm)
  .map((name) => `<rootDir>/build/test/${name}.test.js`);
const countLineReporter = "<rootDir>/build/scripts/test-reporter/count-line-reporter.js";

module.exports = {
  rootDir: __dirname,
  roots: [long ? "<rootDir>/build/test/long" : "<rootDir>/build/test"],
  testMatch: slow ? slowFiles : ["**/*.test.js"],
  testPathIgnorePatterns: long ? [] : ["/build/test/long/", ...(tier === "quick" ? slowFiles : [])],
  testEnvironment: "<rootDir>/build/scripts/test-runtime/environment.js",
  runtime: "<rootDir>/build/scripts/test-runtime/runtime.js",
  setupFilesAfterEnv: ["<rootDir>/build/scripts/test-runtime/quick-expect.js"],
  ...(slow && { testSequencer: "<rootDir>/build/scripts/test-runtime/listed-order.js" }),
  // This only ends a test that hangs. Beside the other workers, a test may take three times as long as alone.
  testTimeout: long ? 3_600_000 : 600_000,
  // One worker for each of two cores. The slow files get a third, because they often wait for disks and processes.
  maxWorkers: long ? 1 : slow ? 3 : 2,
  transform: {},
  cacheDirectory: "<rootDir>/build/.jest-cache",
  reporters: ["default", countLineReporter],
};
