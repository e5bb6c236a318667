import { ioThreadsOf } from "../../../../src/base/config/index";
import { serverConfigWith } from "../../../support/server-config";

test("the default number of I/O threads follows the cores", () => {
  const counts = [1, 2, 3, 4, 6, 8, 64].map((cores) => ioThreadsOf(serverConfigWith(), cores));
  expect(counts).toEqual([0, 0, 0, 1, 2, 3, 3]);
});

test("the option decides, and Node's own sockets have no threads", () => {
  expect(ioThreadsOf(serverConfigWith({ ioThreads: 5 }), 2)).toBe(5);
  expect(ioThreadsOf(serverConfigWith({ ioThreads: 0 }), 64)).toBe(0);
  expect(ioThreadsOf(serverConfigWith({ socketLayer: "net" }), 64)).toBe(0);
});
