// Import this file before a test file, to run its tests on servers with three shards.
process.env["BASALT_SHARDS"] = "3";
