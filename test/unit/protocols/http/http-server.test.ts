// The base of both HTTP ports, with routes made for the test.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { Type } from "@sinclair/typebox";
import pino from "pino";
import { HttpServer, exactly, oneOf, route } from "../../../../src/protocols/http/server/index";
import type { Call, HttpLogin, Route } from "../../../../src/protocols/http/server/index";
import { HTTP_LIMITS } from "../../../../src/protocols/listeners/index";
import { managerMetricsServer } from "../../../../src/protocols/http/index";

interface Guest {
  readonly name: string;
}

const login: HttpLogin<Guest> = {
  remoteAddress: "127.0.0.1",
  isKnown: false,
  authorize: ({ authorization }) =>
    authorization === "Bearer good" ? { name: "ada" } : { failure: "unauthenticated", message: "No." },
};
const echo: Route<Guest> = route(
  {
    method: "POST",
    path: "/echo/{id}",
    name: "echo",
    summary: "Returns its input",
    right: "login",
    params: exactly({ id: Type.Integer() }),
    body: exactly({ mode: Type.Optional(oneOf(["calm", "throw"])), any: Type.Optional(Type.Unknown()) }),
    reply: Type.Unknown(),
  },
  ({ user, params, body }: Call<Guest, { id: number }, unknown, { mode?: string }>) => {
    if (body.mode === "throw") throw new Error("a secret detail");
    return Promise.resolve({ ...user, ...params, ...body });
  },
);
const options = {
  title: "Test",
  whyUnhealthy: () => undefined,
  logger: pino({ level: "silent" }),
  limits: { ...HTTP_LIMITS, heldBytes: 100_000, stallMs: 400, requestMs: 400 },
};
let server: HttpServer<Guest>;
const listener = createServer((socket) =>
  server.serve(
    socket.on("error", () => undefined),
    login,
  ),
);
const port = (): number => (listener.address() as AddressInfo).port;

beforeAll(async () => {
  server = await HttpServer.create({ ...options, routes: [echo] });
  await once(listener.listen(0, "127.0.0.1"), "listening");
});
afterAll(async () => {
  listener.close();
  await server.close();
});

async function send(method: string, path: string, body?: string | Buffer, token = "good") {
  const headers = { authorization: `Bearer ${token}` };
  const reply = await fetch(`http://127.0.0.1:${port()}${path}`, { method, headers, body: body ?? null });
  return [reply.status, await reply.json()] as const;
}

async function rawReplyTo(text: string): Promise<string> {
  const socket = connect(port(), "127.0.0.1");
  let reply = "";
  socket
    .on("data", (bytes) => {
      reply += String(bytes);
    })
    .write(text);
  await new Promise((resolve) => socket.on("close", resolve).on("error", resolve));
  return reply;
}

const head = (bytes: number, token = "good"): string =>
  `POST /echo/1 HTTP/1.1\r\nhost: a\r\nauthorization: Bearer ${token}\r\ncontent-type: application/json\r\ncontent-length: ${bytes}\r\n\r\n`;

test("a handler gets the user and the checked request", async () => {
  expect(await send("POST", "/echo/7", '{"mode":"calm"}')).toEqual([
    200,
    { name: "ada", id: 7, mode: "calm" },
  ]);
  expect(await send("POST", "/echo/7")).toEqual([200, { name: "ada", id: 7 }]);
  expect(await send("POST", "/echo/7", Buffer.from('{"any":"é"}'))).toMatchObject([200, { any: "é" }]);
});

test.each<[string, string | Buffer, number, string]>([
  ["/echo/x", "{}", 400, "`id` in the path is wrong"],
  ["/echo/%zz", "{}", 400, "The URL is malformed."],
  ["/echo/1", '{"mood":1}', 400, "`mood` in the body is not known."],
  ["/echo/1", '{"mode":1}', 400, 'must be one of: "calm", "throw"'],
  ["/echo/1", "null", 400, "The body is wrong"],
  ["/echo/1", '{"password":sesame}', 400, "The body is not valid JSON."],
  ["/echo/1", Buffer.from('{"any":"\xff"}', "latin1"), 400, "not UTF-8"],
  ["/echo/1", `{"any":${"[".repeat(99)}${"]".repeat(99)}}`, 400, "nested more than"],
  ["/echo/1", " ".repeat(70_000), 413, "65536 bytes at most"],
  ["/echo/1", '{"mode":"throw"}', 500, "The server's log says why."],
  ["/health", "{}", 405, "only GET"],
  ["/other", "{", 404, "no such call"],
])("bad request %# gets a precise error", async (path, body, status, text) => {
  const error = { code: expect.any(String) as string, message: expect.stringContaining(text) as string };
  expect(await send("POST", path, body)).toEqual([status, { error }]);
});

test("a stranger is refused before its body has arrived", async () => {
  expect(await rawReplyTo(head(10, "bad"))).toMatch(/^HTTP\/1.1 401.*www-authenticate: Bearer/s);
});

test("bodies that never arrive lose their room after a while", async () => {
  const replies = await Promise.all([rawReplyTo(head(60_000)), rawReplyTo(head(60_000))]);
  expect(replies.map((reply) => reply.slice(9, 12)).sort()).toEqual(["408", "503"]);
  expect((await send("POST", "/echo/1", " ".repeat(60_000) + "{}"))[0]).toBe(200);
});

test("a stranger cannot pipeline without end", async () => {
  const replies = await rawReplyTo(head(0, "bad").repeat(100));
  expect(replies.split("HTTP/1.1").length).toBeLessThan(10);
});

test("the description has every route with its schemas", async () => {
  const post = { "x-right": "login", parameters: [{ name: "id", in: "path", schema: { type: "integer" } }] };
  expect(await send("GET", "/openapi.json", undefined, "bad")).toMatchObject([
    200,
    { paths: { "/echo/{id}": { post }, "/health": { get: { security: [] } } } },
  ]);
});

test("a route without a right cannot be registered", async () => {
  const routes = [{ ...echo, right: undefined as never }];
  await expect(HttpServer.create({ ...options, routes })).rejects.toThrow("declares a right");
});

test("a login that fails unexpectedly refuses the request, and keeps the reason to itself", async () => {
  jest.spyOn(login, "authorize").mockImplementationOnce(() => Promise.reject(new Error("a secret detail")));
  const [status, body] = await send("POST", "/echo/7");
  expect([status, JSON.stringify(body)]).toEqual([500, expect.not.stringContaining("secret")]);
});

test("metrics that cannot be gathered get an error, not silence", async () => {
  const metrics = await managerMetricsServer(
    { text: () => Promise.reject(new Error("failed")) } as never,
    options,
  );
  jest.spyOn(server, "serve").mockImplementationOnce((socket) => metrics.serve(socket, login as never));
  expect(
    await rawReplyTo(
      "GET /metrics HTTP/1.1\r\nhost: a\r\nauthorization: Bearer good\r\nconnection: close\r\n\r\n",
    ),
  ).toMatch(/^HTTP\/1.1 500/);
  await metrics.close();
});
