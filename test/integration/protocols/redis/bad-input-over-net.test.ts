// Runs the tests of bad-input.test.ts over the sockets of Node's `net`.
import "../../../support/processes/over-net";
import "./bad-input.test";
