// Whom a request comes from, if a proxy on this machine has passed it on. The addresses are only texts here.
import { callerAddress } from "../../../../src/database/access/index";
import type { LoginHeaders } from "../../../../src/database/access/index";

test.each<[LoginHeaders, string]>([
  [{}, "127.0.0.1"],
  [{ "x-forwarded-for": "127.0.0.1, 192.0.2.7, ::1" }, "192.0.2.7"],
  [{ "x-real-ip": "192.0.2.7" }, "192.0.2.7"],
  [{ "x-real-ip": "127.0.0.1", via: "1.1 proxy" }, "127.0.0.1"],
  [{ "x-real-ip": "192.0.2.7", "x-forwarded-for": "127.0.0.1" }, "192.0.2.7"],
  [{ "x-real-ip": "192.0.2.8", "x-forwarded-for": "192.0.2.7" }, "192.0.2.7"],
  [{ forwarded: "for=192.0.2.7" }, "192.0.2.7"],
  [{ forwarded: 'proto=https; For="192.0.2.7:4711"' }, "192.0.2.7"],
  [{ forwarded: 'for="[2001:db8::7]:4711", for=127.0.0.1' }, "2001:db8::7"],
  [{ forwarded: 'for="[::1]";by=192.0.2.7' }, "127.0.0.1"],
  [{ forwarded: 'for=127.0.0.1;x=", for=192.0.2.7' }, "192.0.2.7"],
  [{ forwarded: 'host="a;for=127.0.0.1";for=192.0.2.7' }, "192.0.2.7"],
  [{ forwarded: "for=_hidden" }, "unknown"],
  [{ forwarded: "proto=https" }, "unknown"],
  [{ "x-real-ip": "" }, "unknown"],
  [{ via: "1.1 proxy" }, "unknown"],
  [{ "x-forwarded-proto": "https" }, "unknown"],
  [{ "x-forwarded-host": "db.example" }, "unknown"],
])("%j comes from %s, and never makes another machine local", (headers, address) => {
  expect(callerAddress("127.0.0.1", headers)).toBe(address);
  expect(callerAddress("198.51.100.1", headers)).toBe("198.51.100.1");
});
