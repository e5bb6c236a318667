// Tests clients that have closed their sending side but still read. Their commands are answered before the connection
// ends.
import { ConnectionNode, heldCommand } from "../connection-node";

test("the connection ends immediately if no reply is missing", () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.send("PING");
  client.endInput();
  expect(client.replies()).toEqual(["PONG"]);
  expect(client.socket.ended).toBe(true);
});

test("the connection ends after a write was committed and answered", () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.send("SET a 1", "GET a");
  client.endInput();
  node.propose();
  expect(client.text()).toBe("");
  expect(client.socket.ended).toBe(false);
  node.commitAll();
  expect(client.replies()).toEqual(["OK", "1"]);
  expect(client.socket.ended).toBe(true);
});

test("commands that wait for a long read are still run", () => {
  const held = heldCommand("held");
  const node = new ConnectionNode({ commands: [held.spec] });
  const client = node.client();
  client.send("HELD", "PING", "ECHO x");
  client.endInput();
  expect(client.socket.ended).toBe(false);
  held.ends[0]!("+done\r\n");
  expect(client.replies()).toEqual(["done", "PONG", "x"]);
  expect(client.socket.ended).toBe(true);
});

test("an incomplete command is ignored", () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.sendBytes(Buffer.from("*2\r\n$4\r\nECHO\r\n$5\r\nab"));
  client.endInput();
  expect(client.text()).toBe("");
  expect(client.socket.ended).toBe(true);
});
