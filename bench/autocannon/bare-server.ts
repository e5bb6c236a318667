// The least that a server on `node:http` can do: it reads each request, and sends a constant reply. Its arguments are the port and the reply.
import { createServer } from "node:http";

const [port, reply = ""] = process.argv.slice(2);
const HEADERS = { "Content-Type": "application/json", "Content-Length": reply.length };

createServer((request, response) => {
  request.resume().on("end", () => response.writeHead(200, HEADERS).end(reply));
}).listen(Number(port), "127.0.0.1");
