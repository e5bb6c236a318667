// The least that a server on `node:http` can do: it reads each request, and sends a constant reply with an item. Its argument is the port.
import { createServer } from "node:http";
import { itemOf } from "./loads";

const REPLY = JSON.stringify({ Item: itemOf(0) });
const HEADERS = { "Content-Type": "application/x-amz-json-1.0", "Content-Length": REPLY.length };

createServer((request, response) => {
  request.resume().on("end", () => response.writeHead(200, HEADERS).end(REPLY));
}).listen(Number(process.argv[2]), "127.0.0.1");
