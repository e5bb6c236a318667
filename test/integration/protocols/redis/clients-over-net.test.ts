// Runs the tests of clients.test.ts over the sockets of Node's `net`.
import "../../../support/processes/over-net";
import "./clients.test";
