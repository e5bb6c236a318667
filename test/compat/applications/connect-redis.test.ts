// Express sessions in connect-redis.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Request, Response } from "express";
import session from "express-session";
import { createClient } from "redis";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

declare module "express-session" {
  interface SessionData {
    visits: number;
  }
}

let server: ApplicationServer;

beforeAll(async () => {
  server = await startApplicationServer();
});

afterAll(() => server.stop());

test("a session lives in connect-redis from its first visit to its end", async () => {
  const client = createClient({ url: server.url });
  await client.connect();
  const { RedisStore } = await import("connect-redis");
  const store = new RedisStore({ client, prefix: "session:" });
  const secret = "a secret of this test";
  const sessions = session({ store, secret, resave: false, saveUninitialized: false });
  const site = createServer((request, response) => {
    sessions(request as Request, response as Response, () => {
      const { session: own } = request as Request;
      if (request.url === "/leave") return own.destroy(() => response.end("bye"));
      own.visits = (own.visits ?? 0) + 1;
      return response.end(String(own.visits));
    });
  });
  await new Promise<void>((resolve) => void site.listen(0, "127.0.0.1", resolve));
  const address = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;

  const first = await fetch(address);
  const cookie = first.headers.get("set-cookie")!.split(";")[0]!;
  const visit = async (path = "/"): Promise<string> =>
    (await fetch(address + path, { headers: { cookie } })).text();
  expect([await first.text(), await visit(), await visit()]).toEqual(["1", "2", "3"]);
  const [key = ""] = await client.keys("session:*");
  expect(await client.ttl(key)).toBeGreaterThan(86_000);
  const count = await new Promise((resolve) => void store.length((_, found) => resolve(found)));
  expect(count).toBe(1);
  expect(await visit("/leave")).toBe("bye");
  expect(await client.exists(key)).toBe(0);

  site.close();
  site.closeAllConnections();
  await client.close();
});
