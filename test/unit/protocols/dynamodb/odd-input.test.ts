// Names and values that are valid, but unusual.
import { parseStreamArn, streamArn } from "../../../../src/protocols/dynamodb/actions/streams/stream-names";
import { signatureOf } from "../../../../src/protocols/dynamodb/http/signatures";
import type { Stream } from "../../../../src/protocols/dynamodb/store/index";
import { compareValues } from "../../../../src/protocols/dynamodb/store/values/attribute-values";

test('a table may be named "stream"', () => {
  const arn = streamArn("local", "stream", { createdMs: 0 } as Stream);
  expect(parseStreamArn(arn)).toEqual({ table: "stream", label: "1970-01-01T00:00:00.000" });
});

test("a signed header may be named like a property of all objects", () => {
  const credential = "Credential=AKIAEXAMPLE/19700101/local/dynamodb/aws4_request";
  const authorization = `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=constructor;host;x-amz-date;x-amz-target, Signature=${"0".repeat(64)}`;
  const headersDistinct = {
    authorization: [authorization],
    host: ["localhost"],
    "x-amz-date": ["19700101T000000Z"],
    "x-amz-target": ["x"],
  };
  expect(signatureOf({ method: "POST", url: "/", headersDistinct }, 0)).toMatchObject({
    keyId: "AKIAEXAMPLE",
  });
});

test("a long value is decoded once, however many items it is compared with", () => {
  const long = { B: Buffer.alloc(1000, 5).toString("base64") };
  const from = jest.spyOn(Buffer, "from");
  const orders = ["BA==", "Bg==", "BA=="].map((B) => compareValues({ B }, long));
  const decodings = from.mock.calls.filter(([text]) => text === long.B).length;
  from.mockRestore();
  expect([orders, decodings]).toEqual([[-1, 1, -1], 1]);
});
