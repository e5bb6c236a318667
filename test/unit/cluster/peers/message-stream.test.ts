// The messages of a lane's call. handshake.test.ts shows that a client of the gRPC library understands them.
import { PassThrough } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { MessageStream } from "../../../../src/cluster/peers/transport/message-stream";

function listening(): { wire: PassThrough; call: MessageStream; messages: string[]; reasons: string[] } {
  const wire = new PassThrough();
  const messages: string[] = [];
  const reasons: string[] = [];
  const listener = { received: (message: Buffer) => void messages.push(message.toString()) };
  return {
    wire,
    call: new MessageStream(wire, listener, (reason) => reasons.push(reason)),
    messages,
    reasons,
  };
}

test("messages arrive whole, wherever the network cuts them", () => {
  const bytes = Buffer.from("0000000003616263" + "0000000000" + "00000000026465", "hex");
  for (let size = 1; size <= bytes.length; size++) {
    const { wire, messages } = listening();
    for (let at = 0; at < bytes.length; at += size) wire.emit("data", bytes.subarray(at, at + size));
    expect(messages).toEqual(["abc", "", "de"]);
  }
});

test("short and long messages keep their order", async () => {
  const { call, messages } = listening();
  const sent = ["a", "b".repeat(100_000), "c"];
  for (const text of sent) call.write(Buffer.from(text));
  await nextTurn();
  expect(messages).toEqual(sent);
});

test.each([
  ["too long", "0000800001", /longer than 8388608 bytes/],
  ["compressed", "010000000161", /Compressed/],
])("a message that is %s ends the call", (_name, hex, reason) => {
  const { wire, messages, reasons } = listening();
  wire.emit("data", Buffer.from(hex, "hex"));
  wire.emit("data", Buffer.from("000000000161", "hex"));
  wire.emit("close");
  expect(messages).toEqual([]);
  expect(reasons).toEqual([expect.stringMatching(reason)]);
});
