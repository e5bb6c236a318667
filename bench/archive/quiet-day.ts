// The time in which a day of a lightly loaded shard is restored from a distant S3. A server on loopback delays each request.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import {
  ArchiveFiles,
  Segment,
  audit,
  deleteAll,
  join,
  joinableRuns,
  needlessFiles,
  writeWindow,
} from "../../src/storage/archive-files/index";
import { HIGHEST_LEVEL } from "../../src/base/primitives/index";
import { PAYLOAD_HEADER_BYTES, putPayloadHeader } from "../../src/storage/engine/index";
import { MemoryObjects } from "../../test/sim/storage/memory-objects";

const REQUEST_MS = 30;
const SEGMENT_MS = 1500;
const SEGMENTS = 86_400_000 / SEGMENT_MS;
const PAGE_NAMES = 1000;
const BEGIN_MS = Date.UTC(2026, 0, 1);
/** `SET foo bar`, as in test/vectors/archive.py. */
const PUT = Buffer.from("000e10000000002f96510e80b3666f6f100101000001a2bcf64978000503626172", "hex");

/** Returns the number of files and the seconds of `restore`: as the shard has written them, and after the cluster has joined them. */
export async function restoresOfQuietDay(restore: (endpoint: string) => Promise<unknown>): Promise<string> {
  const store = new MemoryObjects(undefined, undefined, Infinity);
  const files = new ArchiveFiles(store, "s3://bucket");
  const lastMs = BEGIN_MS + SEGMENTS * SEGMENT_MS;
  const shards = { 1: { history: BEGIN_MS, lastIndex: SEGMENTS, lastMs } };
  const window = { cluster: "c", level: HIGHEST_LEVEL, spans: [{ fromMs: BEGIN_MS, toMs: lastMs, shards }] };
  await writeWindow(files, window, undefined);
  for (let index = 1; index <= SEGMENTS; index++) {
    const hlcMs = BEGIN_MS + index * SEGMENT_MS;
    const payload = Buffer.concat([Buffer.alloc(PAYLOAD_HEADER_BYTES), PUT]);
    const header = { flags: 0, term: 2, routeEpoch: 0, hlcMs, hlcCounter: 0, operationCount: 1, fragment: 0 };
    putPayloadHeader(payload, 0, header);
    const segment = new Segment({
      history: BEGIN_MS,
      first: index,
      previousMs: index === 1 ? 0 : hlcMs - SEGMENT_MS,
    });
    segment.add([{ index, term: 2, type: 0, payload }]);
    await segment.write(files, 1);
  }
  const unjoined = await timed(store.objects, restore);
  const [chain] = (await audit(files, window, 1)).chains;
  for (const run of joinableRuns(chain!, 400)) await join(files, chain!, run);
  const { listing, chains } = await audit(files, window, 1);
  await deleteAll(files, needlessFiles(listing, { ...window, chains, current: BEGIN_MS, horizonMs: 0 }));
  return `A day with ${REQUEST_MS} ms for each request. Joined: ${await timed(store.objects, restore)}. Not joined: ${unjoined}.`;
}

async function timed(
  objects: ReadonlyMap<string, Buffer>,
  restore: (endpoint: string) => Promise<unknown>,
): Promise<string> {
  const names = [...objects.keys()].sort();
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, "http://127.0.0.1");
    const prefix = searchParams.get("prefix");
    const body =
      prefix === null
        ? objects.get(pathname.slice("/bucket/".length))
        : pageOf(names, prefix, searchParams.get("continuation-token") ?? "");
    setTimeout(
      () =>
        response
          .writeHead(body === undefined ? 404 : 200)
          .end(body ?? "<Error><Code>NoSuchKey</Code></Error>"),
      REQUEST_MS,
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const begunMs = performance.now();
  await restore(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() => server.close());
  return `${names.length} files in ${((performance.now() - begunMs) / 1000).toFixed(1)} s`;
}

function pageOf(names: readonly string[], prefix: string, after: string): string {
  const page = names.filter((name) => name > after && name.startsWith(prefix)).slice(0, PAGE_NAMES);
  const next =
    page.length < PAGE_NAMES ? "" : `<NextContinuationToken>${page.at(-1)!}</NextContinuationToken>`;
  return `<ListBucketResult>${page.map((name) => `<Contents><Key>${name}</Key></Contents>`).join("")}${next}</ListBucketResult>`;
}
