// The folder and S3 as stores: conditional writes, and downloads that break.
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, utimesSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { ArchiveFiles } from "../../../src/archive/index";
import { limitedFileCalls } from "../../../src/archive/stores/file-calls";
import { FolderStore } from "../../../src/archive/stores/folder-store";
import type { ObjectStore } from "../../../src/archive/stores/object-store";
import { S3Store } from "../../../src/archive/stores/s3-store";
import { claimPlace } from "../../../src/cluster/archive/first-claim";
import { DUMMY_AWS } from "../../integration/support/archive-commands";
import { temporaryDirectory } from "../../integration/support/basalt-process";

const directory = temporaryDirectory("stores");
const objects = new Map<string, Buffer>();
const s3 = { conditions: "honoured", cuts: 0, takesRanges: true, refusesDeletions: false };
const opened: ObjectStore[] = [];
const md5 = (bytes: Buffer, encoding: "hex" | "base64") => createHash("md5").update(bytes).digest(encoding);

/** Like a bucket with Object Lock, it takes no upload without a checksum. */
const server = createServer((request, response) => {
  void buffer(request).then((body) => {
    const { method, headers } = request;
    const name = new URL(request.url!, "http://127.0.0.1").pathname;
    const stored = objects.get(name);
    const etag = stored && `"${md5(stored, "hex")}"`;
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    if (method === "DELETE")
      return s3.refusesDeletions ? refuse(403, "AccessDenied") : response.writeHead(204).end();
    if (method === "PUT") {
      const [match, noneMatch] = [headers["if-match"], headers["if-none-match"]];
      if (headers["content-md5"] !== md5(body, "base64")) return refuse(400, "InvalidRequest");
      if (s3.conditions === "refused" && (match ?? noneMatch) !== undefined)
        return refuse(501, "NotImplemented");
      if (s3.conditions === "honoured" && ((match ?? etag) !== etag || (noneMatch && stored)))
        return refuse(412, "PreconditionFailed");
      if (s3.conditions === "broken" && match !== undefined) return refuse(412, "PreconditionFailed");
      objects.set(name, body);
      return response.end();
    }
    if (stored === undefined) return refuse(404, "NoSuchKey");
    const from = s3.takesRanges ? Number(/\d+/.exec(headers.range ?? "0")![0]) : 0;
    const range = from > 0 && { "content-range": `bytes ${from}-${stored.length - 1}/${stored.length}` };
    response.writeHead(from > 0 ? 206 : 200, { etag, "content-length": stored.length - from, ...range });
    if (s3.cuts-- <= 0) return response.end(stored.subarray(from));
    return response.write(stored.subarray(from, from + 100_000), () =>
      setTimeout(() => response.destroy(), 20),
    );
  });
});

function newStore(kind: "folder" | "S3", name: string): ObjectStore {
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  opened.push(
    kind === "S3"
      ? new S3Store(`s3://bucket/${name}`, endpoint)
      : new FolderStore(join(directory.path, name), limitedFileCalls()),
  );
  return opened.at(-1)!;
}

const claim = (store: ObjectStore, cluster: string) =>
  claimPlace(new ArchiveFiles(store, "place"), { cluster, level: 6, spans: [] });

beforeAll(async () => {
  Object.assign(process.env, DUMMY_AWS);
  await once(server.listen(0, "127.0.0.1"), "listening");
});
beforeEach(() =>
  Object.assign(s3, { conditions: "honoured", cuts: 0, takesRanges: true, refusesDeletions: false }),
);
afterAll(() => {
  for (const store of opened) store.close();
  server.close();
  directory.remove();
});

describe.each(["folder", "S3"] as const)("in %s", (kind) => {
  test("at most one of several writers replaces a version", async () => {
    const store = newStore(kind, "race");
    for (let round = 0; round < 10; round++) {
      const version = (await store.getVersioned("file"))?.version;
      const texts = ["a", "b", "c"].map((writer) => `${writer}${round}`);
      const outcomes = await Promise.all(
        texts.map((text) => store.replace("file", Buffer.from(text), version)),
      );
      const winners = texts.filter((_, at) => outcomes[at]);
      expect(winners.length).toBeLessThan(2);
      // Writers in a folder can cancel one another. One that is alone succeeds.
      if (winners.length === 0)
        expect(await store.replace("file", Buffer.from(texts[0]!), version)).toBe(true);
      expect(String((await store.getVersioned("file"))!.bytes)).toBe(winners[0] ?? texts[0]);
      expect(await store.replace("file", Buffer.from("late"), version)).toBe(false);
    }
  });

  test("one of two clusters gets a place", async () => {
    const outcomes = await Promise.allSettled(
      ["one", "other"].map((cluster) => claim(newStore(kind, "claim"), cluster)),
    );
    expect(
      outcomes.map((each) => (each.status === "fulfilled" ? each.value.join() : String(each.reason))).sort(),
    ).toEqual(["", expect.stringContaining("has the archive of another cluster")]);
  });
});

test.each(["ignored", "refused"])(
  "a server by which conditions are %s works, with a warning",
  async (conditions) => {
    s3.conditions = conditions;
    expect(await claim(newStore("S3", conditions), "one")).toEqual([
      expect.stringContaining("ignores If-None-Match and If-Match"),
    ]);
  },
);

test("a server that refuses the right version is written without conditions", async () => {
  s3.conditions = "broken";
  const store = newStore("S3", "broken");
  await store.replace("file", Buffer.from("old"), undefined);
  expect(await store.replace("file", Buffer.from("new"), (await store.getVersioned("file"))!.version)).toBe(
    true,
  );
  expect(String(objects.get("/bucket/broken/file"))).toBe("new");
});

test("a bucket that refuses deletions works, with a warning", async () => {
  s3.refusesDeletions = true;
  expect(await claim(newStore("S3", "kept"), "one")).toEqual([expect.stringContaining("cannot be deleted")]);
});

test.each([true, false])(
  "a download that breaks goes on; the server takes ranges: %s",
  async (takesRanges) => {
    const [store, bytes] = [newStore("S3", "cut"), randomBytes(500_000)];
    await store.put("file", [bytes], bytes.length);
    Object.assign(s3, { cuts: 2, takesRanges });
    expect((await buffer((await store.get("file"))!)).equals(bytes)).toBe(true);
    expect(s3.cuts).toBe(-1);
  },
);

test("a folder that is missing is not made by an upload, and a bare mount point does not count as emptied", async () => {
  const [store, path] = [newStore("folder", "mount"), join(directory.path, "mount")];
  await expect(store.put("shard-1/bases/file", [Buffer.of(1)], 1)).rejects.toThrow("ENOENT");
  expect([existsSync(path), await store.wasEmptiedSince(0)]).toEqual([false, false]);
  mkdirSync(path);
  utimesSync(path, 1000, 1000);
  expect([await store.wasEmptiedSince(999_000), await store.wasEmptiedSince(1_001_000)]).toEqual([
    true,
    false,
  ]);
  await store.put("shard-1/bases/file", [Buffer.of(1)], 1);
  expect(readdirSync(join(path, "shard-1/bases"))).toEqual(["file"]);
});

test("a folder that its file system calls missing for ever is refused", async () => {
  const store = new FolderStore("/proc/basalt/archive", limitedFileCalls());
  await expect(store.replace("claim", Buffer.of(1), undefined)).rejects.toThrow("mkdir");
});
