// The generated part of the client library.
import { readFileSync } from "node:fs";
import { CLIENT_SOURCE, clientSource } from "../../integration/docs/client-source";

test("the client has the manager's current calls and types. If not, run `npm run docs`", () => {
  expect(readFileSync(CLIENT_SOURCE, "utf8")).toBe(clientSource());
});
