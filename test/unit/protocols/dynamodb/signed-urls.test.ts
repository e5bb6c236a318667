// The form in which Signature Version 4 signs the query of a URL.
import { signatureOf } from "../../../../src/protocols/dynamodb/http/signatures";

test.each([
  ["/?b=2&a=3&a=1", "a=1&a=3&b=2"],
  ["/?a-b=1&a=2&flag", "a=2&a-b=1&flag="],
  ["/?a=%7e%c3%a9%20/=?", "a=~%C3%A9%20%2F%3D%3F"],
])("%s is signed as %s", (url, query) => {
  const credential = "Credential=KEY/19700101/local/dynamodb/aws4_request";
  const headersDistinct = {
    authorization: [
      `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=host;x-amz-target, Signature=${"0".repeat(64)}`,
    ],
    "x-amz-date": ["19700101T000000Z"],
  };
  expect(signatureOf({ method: "POST", url, headersDistinct }, 0)).toHaveProperty(
    "canonicalHead",
    expect.stringContaining(`POST\n/\n${query}\nhost:`),
  );
});
