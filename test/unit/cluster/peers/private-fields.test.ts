// peers/ reads two private fields: `http2Servers` of grpc-js, and `_handle` of Node's sockets. These tests fail if an upgrade changes them.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { promisify } from "node:util";
import { Client, Server, ServerCredentials, credentials } from "@grpc/grpc-js";
import type { ServerUnaryCall, sendUnaryData } from "@grpc/grpc-js";
import { AddonWires } from "../../../../src/cluster/peers/transport/addon-wires";
import { interceptPort } from "../../../../src/cluster/peers/transport/lane-calls";
import type { PortListener } from "../../../../src/cluster/peers/transport/lane-calls";

const same = (bytes: Buffer): Buffer => bytes;

function recordIn(seen: string[]): PortListener {
  return {
    connected: () => seen.push("connection"),
    wireBegan: () => seen.push("wire"),
    sessionBegan: () => seen.push("session"),
    called(_stream, headers, leaveToGrpc) {
      seen.push(headers[":path"]!);
      leaveToGrpc();
    },
  };
}

test("the listener of a port sees each connection, session and call before gRPC serves it", async () => {
  const seen: string[] = [];
  const server = new Server();
  const echo = ({ request }: ServerUnaryCall<Buffer, Buffer>, done: sendUnaryData<Buffer>): void => {
    seen.push("served");
    done(null, request);
  };
  server.register("/Test/Echo", echo, same, same, "unary");
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
  });
  try {
    interceptPort(server, recordIn(seen));
    const reply = await new Promise((resolve) => {
      client.makeUnaryRequest("/Test/Echo", same, same, Buffer.from("hello"), (error, bytes) =>
        resolve(error ?? bytes),
      );
    });
    expect(reply).toEqual(Buffer.from("hello"));
    expect(seen).toEqual(["connection", "session", "/Test/Echo", "served"]);
  } finally {
    client.close();
    server.forceShutdown();
  }
});

test("a gRPC server whose HTTP/2 servers cannot be found is not left unguarded", () => {
  expect(() => interceptPort(new Server(), recordIn([]))).toThrow("gRPC keeps its HTTP/2 servers in a map");
});

test("the addon takes over a connection that Node has opened", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [accepted] = await Promise.all([once(server, "connection"), once(socket, "connect")]);
  const other = accepted[0] as Socket;
  const wire = new AddonWires(0).takeOver(socket);
  try {
    expect(wire).toBeDefined();
    wire!.write(Buffer.from("hello"));
    expect(await once(other, "data")).toEqual([Buffer.from("hello")]);
  } finally {
    (wire ?? socket).destroy();
    other.destroy();
    server.close();
  }
});
