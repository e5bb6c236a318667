// AWS's client, set up for any server that speaks S3. Credentials and the region come from the usual variables and files of AWS.
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { S3Client } from "@aws-sdk/client-s3";
import type { S3ServiceException } from "@aws-sdk/client-s3";
import { configuredRegion } from "./aws-region";

interface HttpRequest {
  readonly headers: Record<string, string>;
  body?: unknown;
  clone(): HttpRequest;
}

const TIMEOUTS = { connectionTimeout: 5000, socketTimeout: 30_000 } as const;
/** A standby has a file of each shard open, and needs them all to go on. So no request may wait for another one's connection. */
const AGENT = { keepAlive: true, maxSockets: Infinity } as const;
/** The client passes this on to the reader of AWS's files, which would otherwise read each of them only once. */
const UNCACHED = { ignoreCache: true } as const;
const PIECE_BYTES = 64 * 1024;
/** The requests that are refused within this time share one reading of the credentials. */
const RELOAD_EVERY_MS = 1000;

/** `endpoint` is empty for AWS. `sent` hears of each piece of a large upload. */
export function s3Client(endpoint: string, sent: (bytes: number) => void): S3Client {
  // The client warns when AWS's support for a version of Node.js nears its end. That note would break the log, which is JSON.
  process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] ??= "true";
  const client = new S3Client({
    // Other servers have no host name for each bucket, and most of them no regions.
    ...(endpoint !== "" && {
      endpoint,
      forcePathStyle: true,
      region: configuredRegion() ?? "us-east-1",
    }),
    ...UNCACHED,
    followRegionRedirects: true,
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: { ...TIMEOUTS, httpAgent: AGENT, httpsAgent: AGENT },
  });
  addChecksums(client);
  reloadRefusedCredentials(client);
  sendInPieces(client, sent);
  return client;
}

export function statusOf(error: unknown): number | undefined {
  return (error as Partial<S3ServiceException>).$metadata?.httpStatusCode;
}

/** Not all servers know AWS's newer checksums. All know Content-MD5, and a bucket with Object Lock takes no upload without a checksum. */
function addChecksums(client: S3Client): void {
  client.middlewareStack.add(
    (next) => (call) => {
      const { body, headers } = call.request as HttpRequest;
      if (body instanceof Uint8Array || typeof body === "string")
        headers["content-md5"] = createHash("md5").update(body).digest("base64");
      return next(call);
    },
    { step: "build" },
  );
}

/** Credentials from a file name no expiry, so only a refusal shows that they were rotated. */
function reloadRefusedCredentials(client: S3Client): void {
  const { credentials } = client.config;
  let reload: { readonly atMs: number; readonly result: ReturnType<typeof credentials> } | undefined;
  client.middlewareStack.add(
    (next) => async (call) => {
      const used = JSON.stringify(await credentials());
      try {
        return await next(call);
      } catch (error) {
        const status = statusOf(error);
        const isRefused = status === 401 || status === 403 || /Token/.test((error as Error).name);
        if (!isRefused) throw error;
        if (reload === undefined || performance.now() - reload.atMs >= RELOAD_EVERY_MS)
          reload = { atMs: performance.now(), result: credentials({ forceRefresh: true }) };
        if (JSON.stringify(await reload.result) === used) throw error;
        return next(call);
      }
    },
    { step: "initialize" },
  );
}

/** A body that is written at once shows no progress, so a slow store would look like a dead one. This step follows signing and retries. */
function sendInPieces(client: S3Client, sent: (bytes: number) => void): void {
  function* piecesOf(body: Uint8Array): Generator<Uint8Array> {
    for (let at = 0; at < body.length; at += PIECE_BYTES) {
      yield body.subarray(at, at + PIECE_BYTES);
      sent(Math.min(PIECE_BYTES, body.length - at));
    }
  }
  client.middlewareStack.add(
    (next) => (call) => {
      const whole = call.request as HttpRequest;
      if (!(whole.body instanceof Uint8Array) || whole.body.length <= PIECE_BYTES) return next(call);
      const request = whole.clone();
      request.body = Readable.from(piecesOf(whole.body), { objectMode: false });
      return next({ ...call, request });
    },
    { step: "deserialize" },
  );
}
