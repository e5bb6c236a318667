// What the client sends again, and what it never does. The servers are real sockets with scripted replies.
import { once } from "node:events";
import { createServer } from "node:http";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../../src/client/index";
import { SagaLease } from "../../../src/client/saga-lease";
import { eventually } from "../../support/cluster/deadlines";

type Script = (response: ServerResponse, request: IncomingMessage) => void;

const servers: Server[] = [];
const reply =
  (status: number, body: object): Script =>
  (response) =>
    response.writeHead(status).end(JSON.stringify(body));
const refuse = (status: number): Script => reply(status, { error: { code: `E${status}`, message: "No." } });
const answer = reply(200, { rows: ["OK"] });
const breakOff: Script = (response) => response.destroy();
const staySilent: Script = () => undefined;

/** The last script also serves all later requests. */
async function scripted(...scripts: Script[]): Promise<{ address: string; seen: IncomingMessage[] }> {
  const seen: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    seen.push(request.resume());
    (scripts[seen.length - 1] ?? scripts.at(-1)!)(response, request);
  });
  servers.push(server.listen(0, "127.0.0.1"));
  await once(server, "listening");
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

async function closedAddress(): Promise<string> {
  const { address } = await scripted();
  await once(servers.pop()!.close(), "close");
  return address;
}

afterEach(() => servers.splice(0).forEach((server) => server.close().closeAllConnections()));

describe("failover", () => {
  test("a write goes on after a refused connection and a 503, and later requests stay with the address that works", async () => {
    const [closed, busy, good] = [await closedAddress(), await scripted(refuse(503)), await scripted(answer)];
    const client = new Client({ routers: [closed, busy.address, good.address], retryMs: 0 });
    for (let round = 0; round < 2; round++) expect((await client.query("INCR n")).rows).toEqual(["OK"]);
    expect([busy.seen.length, good.seen.length]).toEqual([1, 2]);
  });

  test("a single address is tried until it serves, or until retryMs has passed", async () => {
    const { address } = await scripted(refuse(503), refuse(503), answer);
    expect((await new Client({ routers: address }).query("INCR n")).rows).toEqual(["OK"]);
    const client = new Client({ routers: await closedAddress(), retryMs: 60 });
    await expect(client.query("INCR n")).rejects.toMatchObject({ code: "UNREACHABLE", outcome: "notRun" });
  });

  const UNKNOWN: [string, Script, string][] = [
    ["a 504", refuse(504), "E504"],
    ["a broken connection", breakOff, "CONNECTION_LOST"],
    [
      "half a reply",
      (response) => response.writeHead(200).write("{", () => response.destroy()),
      "CONNECTION_LOST",
    ],
    ["a proxy's 503", (response) => response.writeHead(503).end("upstream reset"), "BAD_REPLY"],
    ["silence", staySilent, "TIMEOUT"],
  ];

  test.each(UNKNOWN)("after %s, a write is not repeated, but a read is", async (_, script, code) => {
    const [bad, good] = [await scripted(script), await scripted(answer)];
    const addresses = [bad.address, good.address];
    const client = (): Client => new Client({ routers: addresses, managers: addresses, timeoutMs: 300 });
    const writes = [client().query("INCR n"), client().transaction([]), client().manager.createShard()];
    await Promise.all(
      writes.map((write) => expect(write).rejects.toMatchObject({ code, outcome: "unknown" })),
    );
    expect([bad.seen.length, good.seen.length]).toEqual([3, 0]);
    await Promise.all([client().query("GET n", [], { idempotent: true }), client().manager.listShards()]);
    expect([bad.seen.length, good.seen.length]).toEqual([5, 2]);
  });

  test("the request after a lost one goes to the next address", async () => {
    const client = new Client({
      routers: [(await scripted(breakOff)).address, (await scripted(answer)).address],
    });
    await expect(client.query("INCR n")).rejects.toMatchObject({ outcome: "unknown" });
    expect((await client.query("INCR n")).rows).toEqual(["OK"]);
  });

  test("an outcome stays unknown although the last try has certainly not run", async () => {
    const routers = [(await scripted(breakOff)).address, await closedAddress()];
    const query = new Client({ routers, retryMs: 0 }).query("SET a 1", [], { idempotent: true });
    await expect(query).rejects.toMatchObject({ outcome: "unknown" });
  });

  test.each([
    [400, "notRun"],
    [429, "notRun"],
    [500, "unknown"],
  ])("a %d reaches the caller at once", async (status, outcome) => {
    const { address, seen } = await scripted(refuse(status));
    const query = new Client({ routers: address }).getShardForKey("a");
    await expect(query).rejects.toMatchObject({ status, code: `E${status}`, message: "No.", outcome });
    expect(seen).toHaveLength(1);
  });

  test("a redirect is not followed", async () => {
    const other = await scripted(answer);
    const { address } = await scripted((response) =>
      response.writeHead(307, { location: `http://${other.address}` }).end(),
    );
    await expect(new Client({ routers: address }).query("INCR n")).rejects.toMatchObject({
      code: "BAD_REPLY",
    });
    expect(other.seen).toEqual([]);
  });

  test.each([
    ["an open request", staySilent],
    ["the tries", refuse(503)],
  ])("a signal ends %s with its reason", async (_, script) => {
    const { address, seen } = await scripted(script);
    const [controller, reason] = [new AbortController(), new Error("enough")];
    const client = new Client({ routers: address });
    const query = client.query("INCR n", [], { signal: controller.signal });
    await eventually(5000, "no request has come", () => seen[0]);
    controller.abort(reason);
    await expect(query).rejects.toBe(reason);
    await expect(client.query("INCR n", [], { signal: controller.signal })).rejects.toBe(reason);
  });
});

describe("tokens", () => {
  const token = (name: string, seconds = 3600): Script => reply(200, { token: name, expires_in: seconds });
  const tokensOf = (seen: IncomingMessage[]): unknown[] => seen.map(({ headers }) => headers.authorization);

  async function loggingIn(logins: Script[], queries: Script[]) {
    const [manager, router] = [await scripted(...logins), await scripted(...queries)];
    const client = new Client({
      managers: manager.address,
      routers: router.address,
      password: "p",
      retryMs: 0,
    });
    return { client, logins: manager.seen, queries: router.seen };
  }

  test("requests share one login, which goes on if one of them is aborted", async () => {
    const { client, logins, queries } = await loggingIn([token("a")], [answer]);
    const controller = new AbortController();
    const aborted = client.query("PING", [], { signal: controller.signal });
    const others = [client.query("PING"), client.query("PING")];
    controller.abort();
    await expect(aborted).rejects.toMatchObject({ name: "AbortError" });
    await Promise.all(others);
    expect([logins.length, tokensOf(queries)]).toEqual([1, ["Bearer a", "Bearer a"]]);
  });

  test("a token is renewed before it expires, and serves on if the renewal fails", async () => {
    const { client, logins, queries } = await loggingIn([token("a", 100), refuse(503), token("b")], [answer]);
    const startMs = Date.now();
    const now = jest.spyOn(Date, "now");
    try {
      for (const seconds of [0, 70, 80, 85, 95, 96]) {
        now.mockReturnValue(startMs + seconds * 1000);
        await client.query("PING");
        await sleep(50);
      }
    } finally {
      now.mockRestore();
    }
    expect([logins.length, tokensOf(queries)]).toEqual([3, [..."aaaaab"].map((name) => `Bearer ${name}`)]);
  });

  test("a refused token is replaced once", async () => {
    const { client, queries } = await loggingIn(
      [token("a"), token("b"), token("c")],
      [refuse(401), answer, refuse(401)],
    );
    await client.query("PING");
    await expect(client.query("PING")).rejects.toMatchObject({ status: 401 });
    expect(tokensOf(queries)).toEqual([..."abbc"].map((name) => `Bearer ${name}`));
  });

  test("a write has certainly not run if its login is lost", async () => {
    const { client, queries } = await loggingIn([breakOff], [answer]);
    await expect(client.query("INCR n")).rejects.toMatchObject({ outcome: "notRun" });
    expect(queries).toEqual([]);
  });
});

test.each([
  [{}, /routers, managers or both/],
  [{ routers: [] }, /must not be empty/],
  [{ routers: "redis://localhost" }, /is no address/],
  [{ routers: "http://ada:secret@localhost" }, /^An address must not hold credentials/],
  [{ routers: "localhost", timeoutMs: NaN }, /timeoutMs must be/],
  [{ routers: "localhost", token: "a\nb" }, /malformed/],
  [{ routers: "localhost", token: "a", password: "b" }, /not both/],
])("the options %j are refused", (options, message) => {
  expect(() => new Client(options)).toThrow(message);
});

test("a value that JSON would turn into null is not sent", async () => {
  const { address, seen } = await scripted(answer);
  for (const param of [NaN, undefined as never])
    await expect(new Client({ routers: address }).query("SET a", [param])).rejects.toThrow(/cannot be sent/);
  expect(seen).toEqual([]);
});

test("a saga's lease that cannot be given back is left to expire", async () => {
  const extend = jest.fn(() => Promise.reject(new Error("no node answers")));
  const lease = new SagaLease({ extend } as never, 60_000, performance.now(), undefined);
  lease.stop();
  await lease.release();
  expect(extend.mock.calls).toEqual([[0, expect.anything()]]);
});
