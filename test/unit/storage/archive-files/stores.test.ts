// The folder and S3 as stores: conditional writes, downloads that break, and the habits of various servers.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { ArchiveFiles, archiveOpener } from "../../../../src/storage/archive-files/index";
import { limitedFileCalls } from "../../../../src/storage/archive-files/stores/file-calls";
import { FolderStore } from "../../../../src/storage/archive-files/stores/folder-store";
import { s3Client } from "../../../../src/storage/archive-files/stores/s3-client";
import type { ObjectStore } from "../../../../src/storage/archive-files/stores/object-store";
import { S3Store } from "../../../../src/storage/archive-files/stores/s3-store";
import { claimPlace } from "../../../../src/cluster/control/archive/first-claim";
import { DUMMY_AWS } from "../../../support/processes/archive-commands";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { FakeS3, USUAL_HABITS } from "../../../support/fake-s3";

const directory = temporaryDirectory("stores");
const server = new FakeS3();
const { objects, habits: s3 } = server;
const opened: ObjectStore[] = [];

function newStore(kind: "folder" | "S3", name: string): ObjectStore {
  const { endpoint } = server;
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
  await server.listen();
});
beforeEach(() => Object.assign(s3, USUAL_HABITS));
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

test.each(["ignored", "refused"] as const)(
  "a server by which conditions are %s works, with a warning",
  async (conditions) => {
    s3.conditions = conditions;
    expect(await claim(newStore("S3", conditions), "one")).toEqual([
      expect.stringContaining("ignores If-None-Match and If-Match"),
    ]);
  },
);

test("a server that refuses the right version is written without conditions, with a warning", async () => {
  s3.conditions = "broken";
  const store = newStore("S3", "broken");
  await store.replace("file", Buffer.from("old"), undefined);
  expect(await store.replace("file", Buffer.from("new"), (await store.getVersioned("file"))!.version)).toBe(
    true,
  );
  expect(String(objects.get("/bucket/broken/file"))).toBe("new");
  expect(store.warnings).toEqual([expect.stringContaining("ignores If-Match.")]);
  expect(await store.replace("file", Buffer.from("other"), undefined)).toBe(false);
  expect(await claim(newStore("S3", "broken"), "one")).toEqual(store.warnings);
});

test("a server that wants its ETags without quotes keeps its conditions", async () => {
  s3.conditions = "unquoted";
  const store = newStore("S3", "unquoted");
  await store.replace("file", Buffer.from("old"), undefined);
  const { version } = (await store.getVersioned("file"))!;
  expect(await store.replace("file", Buffer.from("new"), version)).toBe(true);
  for (const each of [store, newStore("S3", "unquoted")])
    expect([await each.replace("file", Buffer.from("late"), version), each.warnings]).toEqual([false, []]);
  expect(await claim(store, "one")).toEqual([]);
});

test("a condition that has worked is never given up", async () => {
  const store = newStore("S3", "fickle");
  const replace = async (text: string) =>
    store.replace("file", Buffer.from(text), (await store.getVersioned("file"))?.version);
  expect([await replace("first"), await replace("second")]).toEqual([true, true]);
  s3.conditions = "broken";
  expect(await replace("third")).toBe(false);
});

test("an object that is missing counts as deleted", async () => {
  s3.missesDeletedObjects = true;
  await expect(newStore("S3", "google").delete("probe")).resolves.toBeUndefined();
});

test("a server that takes one write a second for a name is claimed without a warning", async () => {
  s3.limitsWrites = true;
  expect(await claim(newStore("S3", "limited"), "one")).toEqual([]);
  expect(server.throttled).toBeGreaterThan(0);
});

test("old versions are deleted long before a server's limit, and those of earlier writers at the limit", async () => {
  const [store, name] = [newStore("S3", "versions"), "/bucket/versions/window"];
  const write = (count: number) => store.put("window", [Buffer.from(String(count))], 1);
  s3.maxVersions = 150;
  server.versions.set(
    name,
    Array.from({ length: 150 }, (_, at) => `earlier-${at}`),
  );
  for (let count = 1; count <= 160; count++) {
    await write(count);
    expect(server.versions.get(name)!.length).toBeLessThanOrEqual(102);
  }
  expect(String(objects.get(name))).toBe("160");
  Object.assign(s3, { maxVersions: 10, keepsVersions: true });
  await expect(write(0)).rejects.toThrow("DeleteObjectVersion");
  expect(await claim(newStore("S3", "locked"), "one")).toEqual([expect.stringContaining("Old versions")]);
});

test("a file of credentials is read again after its rotation", async () => {
  const path = join(directory.path, "credentials");
  const rotate = (key: string): void => {
    writeFileSync(path, `[default]\naws_access_key_id = ${key}\naws_secret_access_key = dummy\n`);
    s3.accessKey = key;
  };
  const files = { AWS_SHARED_CREDENTIALS_FILE: path, AWS_CONFIG_FILE: `${path}.none` };
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: "", AWS_SECRET_ACCESS_KEY: "", ...files });
  try {
    rotate("first");
    const store = newStore("S3", "rotated");
    await store.put("file", [Buffer.from("x")], 1);
    rotate("second");
    expect(String((await store.getVersioned("file"))!.bytes)).toBe("x");
    s3.accessKey = "third";
    await expect(store.getVersioned("file")).rejects.toMatchObject({ name: "InvalidAccessKeyId" });
  } finally {
    Object.assign(process.env, DUMMY_AWS);
  }
});

test("a file in a cold storage class is listed as such until it is restored, and a read says why it fails", async () => {
  const files = new ArchiveFiles(newStore("S3", "cold"), "place");
  for (const name of ["shard-1/bases/old", "shard-2/bases/new", "window"])
    await files.write(name, [Buffer.of(1)], 1);
  const listed = async () => (await Readable.from(files.listTree("shard-")).toArray()) as unknown[];
  s3.cold = /\/old$/;
  expect(await listed()).toEqual([
    { name: "shard-1/bases/old", isCold: true },
    { name: "shard-2/bases/new", isCold: false },
  ]);
  await expect(files.read("shard-1/bases/old").next()).rejects.toThrow(
    "cannot be read: it is in a cold storage class",
  );
  s3.isThawed = true;
  expect(await listed()).toMatchObject([{ isCold: false }, { isCold: false }]);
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
    expect(store.sentBytes).toBe(bytes.length);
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

test.each([
  [{ AWS_REGION: "eu-west-3" }, "eu-west-3"],
  [{}, "garage"],
  [{ AWS_PROFILE: "backup" }, "fr-par"],
  [{ AWS_PROFILE: "plain" }, "us-east-1"],
])("with an endpoint and %j, the region is %s", async (variables, region) => {
  const [AWS_CONFIG_FILE, before] = [join(directory.path, "aws-config"), process.env];
  writeFileSync(
    AWS_CONFIG_FILE,
    "[default]\nregion = garage\n[profile backup] # nightly\ns3 =\n  region = nested\nregion=fr-par ; Paris\n[profile plain]\n",
  );
  const files = { AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE: join(directory.path, "none") };
  process.env = { ...DUMMY_AWS, AWS_REGION: undefined, ...files, ...variables };
  try {
    expect(await s3Client(server.endpoint, () => undefined).config.region()).toBe(region);
  } finally {
    process.env = before;
  }
});

test.each(["folder", "S3"] as const)(
  "a listing in %s has the names of one folder after a given one",
  async (kind) => {
    const store = newStore(kind, "listing");
    await claim(store, "one");
    for (const name of ["1/b", "1/a", "1/c", "10/d"]) await store.put(name, [Buffer.from(name)], name.length);
    expect(await Readable.from(store.list("1", "")).toArray()).toEqual(["a", "b", "c"]);
    expect(await Readable.from(store.list("1", "a")).toArray()).toEqual(["b", "c"]);
  },
);

test("a folder takes a large file through a link, and lists no broken link", async () => {
  const store = newStore("folder", "links");
  for (const name of ["links", "elsewhere"]) mkdirSync(join(directory.path, name));
  for (const name of ["elsewhere", "nowhere"])
    symlinkSync(join(directory.path, name), join(directory.path, "links", name));
  const parts = [randomBytes(5 << 20), randomBytes(9)];
  await store.put("elsewhere/file", parts, (5 << 20) + 9);
  expect(await Readable.from(store.listTree("")).toArray()).toEqual([
    { name: "elsewhere/file", isCold: false },
  ]);
  expect((await buffer((await store.get("elsewhere/file"))!)).equals(Buffer.concat(parts))).toBe(true);
});

test("an archive does not open without its key file", async () => {
  const place = { target: directory.path, endpoint: "", keyFile: join(directory.path, "missing.key") };
  await expect(archiveOpener()(place)).rejects.toThrow(/missing\.key cannot be read/);
});

test("an empty bucket counts as emptied, unlike a mount point", async () => {
  expect(await newStore("S3", "empty").wasEmptiedSince(Date.now())).toBe(true);
});
