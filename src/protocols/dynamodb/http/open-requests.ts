// The requests that need no login: the health check of a load balancer, and a browser's question whether a web page may call (CORS).
import type { IncomingMessage, ServerResponse } from "node:http";
import { sendUncached } from "../../listeners/index";

/** SDKs in a browser read these. They correct their clock by the date. */
const EXPOSED_HEADERS = "x-amzn-RequestId, x-amz-crc32, Date";
const PREFLIGHT_SECONDS = 600;

/** Lets a web page of this origin read the reply. */
export function allowOrigin(response: ServerResponse, origin: string): void {
  response.setHeader("Access-Control-Allow-Origin", origin);
  response.setHeader("Access-Control-Expose-Headers", EXPOSED_HEADERS);
  response.setHeader("Vary", "Origin");
}

export function isHealthCheck({ method, url = "" }: IncomingMessage): boolean {
  return (method === "GET" || method === "HEAD") && (url === "/" || url.startsWith("/?"));
}

export function answerHealthCheck(response: ServerResponse, whyNotReady: string | undefined): void {
  if (whyNotReady === undefined) sendText(response, 200, "healthy: Basalt's DynamoDB port");
  else sendText(response, 503, `unavailable: ${whyNotReady}`);
}

export function answerPreflight(
  { headers }: IncomingMessage,
  response: ServerResponse,
  isNamedOrigin: boolean,
): void {
  if (!isNamedOrigin) return sendText(response, 403, "This origin is not named in --dynamodb-origins.");
  response.writeHead(204, {
    "Access-Control-Allow-Methods": "GET, POST",
    "Access-Control-Allow-Headers": headers["access-control-request-headers"] ?? "",
    "Access-Control-Allow-Private-Network": "true",
    "Access-Control-Max-Age": PREFLIGHT_SECONDS,
  });
  response.end();
}

function sendText(response: ServerResponse, status: number, line: string): void {
  sendUncached(response, status, "text/plain; charset=utf-8", `${line}\n`);
}
