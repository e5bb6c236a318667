// Two Socket.IO servers reach each other's clients through Redis: by messages, by sharded messages, and by a stream.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createAdapter, createShardedAdapter } from "@socket.io/redis-adapter";
import { createAdapter as createStreamsAdapter } from "@socket.io/redis-streams-adapter";
import { Redis } from "ioredis";
import { Server } from "socket.io";
import type { ServerOptions } from "socket.io";
import { io } from "socket.io-client";
import { eventually } from "../../support/cluster/deadlines";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

const LIMIT_MS = 10_000;
let server: ApplicationServer;

beforeAll(async () => {
  server = await startApplicationServer();
});

afterAll(async () => {
  // The adapter for streams closes a connection of its own when its last XREAD has ended. This entry ends it.
  const last = new Redis(server.port);
  await last.xadd("socket.io", "*", "closing", "yes");
  await eventually(LIMIT_MS, "connections are left", async () =>
    /connected_clients:1\r/.test(await last.info("clients")) ? true : undefined,
  );
  last.disconnect();
  await server.stop();
});

const ADAPTERS: Record<string, (one: Redis, other: Redis) => ServerOptions["adapter"]> = {
  messages: (one, other) => createAdapter(one, other) as ServerOptions["adapter"],
  "sharded messages": (one, other) => createShardedAdapter(one, other) as ServerOptions["adapter"],
  "a stream": (one) => createStreamsAdapter(one) as ServerOptions["adapter"],
};

test.each(Object.keys(ADAPTERS))("Socket.IO servers are connected by %s", async (name) => {
  const connections: Redis[] = [];
  const connect = (): Redis => {
    connections.push(new Redis(server.port));
    return connections.at(-1)!;
  };
  const start = async (): Promise<{ site: Server; client: ReturnType<typeof io> }> => {
    const listener = createServer();
    const site = new Server(listener, { adapter: ADAPTERS[name]!(connect(), connect()) });
    site.on("connection", (socket) => void socket.join("room"));
    await new Promise<void>((resolve) => void listener.listen(0, "127.0.0.1", resolve));
    const { port } = listener.address() as AddressInfo;
    const client = io(`http://127.0.0.1:${port}`, { transports: ["websocket"] });
    await new Promise<void>((resolve) => void client.once("connect", resolve));
    return { site, client };
  };
  const [one, other] = [await start(), await start()];
  const everyone = async (): Promise<number> => (await one.site.in("room").fetchSockets()).length;
  await eventually(LIMIT_MS, "the servers do not know each other", async () =>
    (await everyone().catch(() => 0)) === 2 ? true : undefined,
  );

  const heard = [one, other].map(({ client }) => new Promise((resolve) => void client.once("news", resolve)));
  one.site.to("room").emit("news", { text: "hello", bytes: 5 });
  expect(await Promise.all(heard)).toEqual(Array(2).fill({ text: "hello", bytes: 5 }));

  one.site.on("name", (answer: (name: string) => void) => answer("one"));
  expect(await other.site.serverSideEmitWithAck("name")).toEqual(["one"]);

  one.site.disconnectSockets();
  await eventually(LIMIT_MS, "a client is still connected", () =>
    one.client.connected || other.client.connected ? undefined : true,
  );
  await Promise.all([one.site.close(), other.site.close()]);
  for (const connection of connections) connection.disconnect();
});
