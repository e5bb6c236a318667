// The format of a trunk, what it refuses, and when nodes use gRPC instead. The other tests of this folder run over trunks.
import { SYSTEM_TIMERS } from "../../../../src/cluster/peers/transport/socket-wires";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { Duplex } from "node:stream";
import { Trunk } from "../../../../src/cluster/peers/transport/trunk";
import { batchOf, connected, eventually, indexesOf, outcomeOf, requestOf } from "./linked-node";
import { startNode, stopNodes } from "./linked-node";

const MIB = 1024 * 1024;
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");
const PREFACE = "424153414c54 00 01";

afterEach(stopNodes);

function trunkInMemory() {
  const writes: Buffer[] = [];
  const heard: string[] = [];
  const write = (bytes: Buffer, _: string, done: () => void) => void (writes.push(bytes), done());
  const socket = Object.assign(new Duplex({ read: () => undefined, write }), { setNoDelay: () => undefined });
  const trunk = new Trunk(socket as unknown as Socket, {
    ...SYSTEM_TIMERS,
    atTurnEnd: (_, task) => void setImmediate(task),
  });
  const calls = [1, 2].map((channel) =>
    trunk.open(channel, { received: (bytes) => heard.push(`${channel} ${String(bytes)}`) }, (reason) =>
      heard.push(`${channel} ends: ${reason}`),
    ),
  );
  return { writes, heard, calls, arrives: (bytes: Buffer) => socket.emit("data", bytes) };
}

test("the messages of a turn share a write, and the end has its reason", async () => {
  const { writes, calls, heard } = trunkInMemory();
  calls[1]!.write(Buffer.from("c"));
  await new Promise<void>((written) => calls[0]!.write(Buffer.from("ab"), written));
  calls[0]!.end("No.");
  expect(writes).toEqual([PREFACE, "01 00000002 6162 02 00000001 63", "00 00000003 4e6f2e"].map(hex));
  expect(heard).toEqual(["1 ends: No.", "2 ends: No."]);
});

test("messages arrive, wherever the network cuts the bytes", () => {
  const bytes = hex(`${PREFACE} 81 00000002 6162 00 00000000 02 00000001 78 01 00000001 63 00 00000001 21`);
  for (let size = 1; size <= bytes.length; size++) {
    const { arrives, heard } = trunkInMemory();
    for (let at = 0; at < bytes.length; at += size) arrives(bytes.subarray(at, at + size));
    expect(heard).toEqual(["2 x", "1 abc", "1 ends: !", "2 ends: !"]);
  }
});

test("a long message lets another lane pass", async () => {
  const [sender, receiver] = [trunkInMemory(), trunkInMemory()];
  const long = "x".repeat(3 * MIB);
  sender.calls[1]!.write(Buffer.from("short"));
  await new Promise<void>((written) => sender.calls[0]!.write(Buffer.from(long), written));
  expect(sender.writes.map(({ length }) => length)).toEqual([8, MIB + 15, MIB + 5, MIB + 5]);
  for (const bytes of sender.writes) receiver.arrives(bytes);
  expect(receiver.heard.join() === `2 short,1 ${long}`).toBe(true);
  for (const { calls } of [sender, receiver]) calls[0]!.end("");
});

test.each([
  ["424153414c54 00 02", "The other side speaks only gRPC."],
  [`${PREFACE} 04 00000000`, "Channel 4 is unknown."],
  [`${PREFACE} 03 00000000`, "Channel 3 is not open."],
  [`${PREFACE} 81 00000001 00 01 00800000`, `A message is longer than ${8 * MIB} bytes.`],
])("%s ends the trunk", (bytes, reason) => {
  const { arrives, heard } = trunkInMemory();
  arrives(hex(bytes));
  expect(heard[0]).toBe(`1 ends: ${reason}`);
});

test("a trunk of a stranger gets the reason for a refusal, and cannot send much", async () => {
  const { links } = await startNode(1);
  const send = async (bytes: Buffer): Promise<string> => {
    let reply = "";
    const socket = connect(links.port, "127.0.0.1").on("data", (chunk) => {
      reply += String(chunk);
    });
    socket.write(Buffer.concat([hex(PREFACE), bytes]));
    await new Promise((closed) => socket.on("error", () => undefined).on("close", closed));
    return reply;
  };
  expect(await send(hex("01 00000001 ff"))).toContain("The first frame is not a hello.");
  expect(await send(Buffer.concat([hex("01 00080000"), Buffer.alloc(MIB / 2)]))).not.toContain("hello");
});

test.each([
  ["a proxy passes trunks", true, "BB"],
  ["a proxy passes only HTTP/2", false, "BBPPPP"],
])("all lanes work if %s", async (_, passesTrunks, firstBytes) => {
  const one = await startNode(1, {});
  const seen: string[] = [];
  const proxy = createServer((near) =>
    near.once("data", (first: Buffer) => {
      seen.push(first.toString("latin1", 0, 1));
      if (seen.at(-1) !== "P" && !passesTrunks) return void near.destroy();
      const far = connect(one.links.port, "127.0.0.1");
      far.write(first);
      for (const socket of [near, far]) socket.on("error", () => (near.destroy(), far.destroy()));
      near.pipe(far).pipe(near);
    }),
  ).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const two = await startNode(2, { 1: `127.0.0.1:${(proxy.address() as AddressInfo).port}` });
  await connected(one, two);
  proxy.close();
  expect(seen.sort().join("")).toBe(firstBytes);

  const command = Buffer.alloc(9 * MIB, 7);
  const answer = await outcomeOf(two.links, 1, requestOf(command));
  expect(answer.kind === "answered" && command.equals(answer.reply)).toBe(true);
  for (const index of [1, 2]) one.links.send(batchOf(1, 2, "bulk", index));
  await eventually(() => two.arrivals.batches.length === 2);
  expect(indexesOf(two.arrivals.batches, "bulk")).toEqual([1, 2]);
});
