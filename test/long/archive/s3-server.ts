// A real S3 server (SeaweedFS) on loopback, behind a proxy that counts requests, and fails on demand.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer, request } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import { S3 } from "@aws-sdk/client-s3";
import { eventually } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { DUMMY_AWS } from "../../support/processes/archive-commands";
import { checker } from "../installation/programs";

export const BUCKET = "backups";
/** `unsteady` fails every fifth request in one of several ways. `cut` ends every file that is read early. */
type Mood = "well" | "unsteady" | "full" | "silent" | "cut";

export async function startS3(directory: string) {
  mkdirSync(directory);
  const ports = [];
  for (const part of ["master", "volume", "filer", "s3"])
    ports.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`);
  const port = Number(ports.at(-2)!.split("=")[1]);
  const local = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-s3.port.iceberg=0"];
  const sizes = ["-master.volumeSizeLimitMB=256", "-volume.max=20"];
  const words = ["server", `-dir=${directory}`, "-s3", ...local, ...sizes, ...ports];
  const weed = spawn(checker("weed"), words, {
    cwd: directory,
    env: { ...process.env, ...DUMMY_AWS },
    stdio: "ignore",
  });
  const exited = once(weed, "exit");
  const state = { mood: "well" as Mood, delayMs: 0, requests: 0, failed: 0, parts: 0, laterPages: 0 };

  const proxy = createServer((incoming, outgoing) =>
    setTimeout(() => forward(incoming, outgoing), state.delayMs),
  );

  function forward(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const url = new URL(incoming.url!, `http://127.0.0.1:${port}`);
    if (fails(incoming, outgoing)) return void state.failed++;
    if (url.searchParams.has("partNumber")) state.parts++;
    if (url.searchParams.has("continuation-token")) state.laterPages++;
    const { method, headers, url: path } = incoming;
    const forwarded = request({ host: "127.0.0.1", port, method, headers, path }, (answer) => {
      outgoing.writeHead(answer.statusCode!, answer.headers);
      if (state.mood !== "cut" || !url.pathname.includes("/shard-")) return void answer.pipe(outgoing);
      answer.once("data", (bytes: Buffer) => outgoing.write(bytes.subarray(0, -1), () => outgoing.destroy()));
    });
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  }

  function fails(incoming: IncomingMessage, outgoing: ServerResponse): boolean {
    const refuse = (status: number, code: string): void =>
      void outgoing.writeHead(status).end(`<Error><Code>${code}</Code><Message>${code}</Message></Error>`);
    const ways = [
      () => refuse(500, "InternalError"),
      () => refuse(503, "SlowDown"),
      () => outgoing.destroy(),
    ];
    if (state.mood === "full" && incoming.method === "PUT") refuse(403, "QuotaExceeded");
    else if (state.mood === "unsteady" && ++state.requests % 5 === 0) ways[state.requests % ways.length]!();
    else if (state.mood !== "silent") return false;
    incoming.resume();
    return true;
  }

  const stop = async (): Promise<void> => {
    client.destroy();
    proxy.close().closeAllConnections();
    weed.kill("SIGKILL");
    await exited;
  };
  const endpoint = `http://127.0.0.1:${await freePort()}`;
  await once(proxy.listen(Number(new URL(endpoint).port), "127.0.0.1"), "listening");
  const credentials = {
    accessKeyId: DUMMY_AWS.AWS_ACCESS_KEY_ID,
    secretAccessKey: DUMMY_AWS.AWS_SECRET_ACCESS_KEY,
  };
  const client = new S3({
    endpoint,
    credentials,
    region: "us-east-1",
    forcePathStyle: true,
    defaultsMode: "standard",
  });
  const put = (Key: string, Body = "x") => client.putObject({ Bucket: BUCKET, Key, Body });
  await eventually(60_000, "the S3 server takes no file", async () => {
    // Both fail while the server starts.
    await client.createBucket({ Bucket: BUCKET }).catch(() => undefined);
    return put("probe", "x".repeat(100_000)).catch(() => undefined);
  }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { endpoint, state, stop, put };
}
