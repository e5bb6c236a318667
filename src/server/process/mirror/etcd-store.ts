// A mirror in etcd: PREFIX/routes, and PREFIX/catalog/CLUSTER/VERSION.
//
// etcd refuses a request of more than 1.5 MiB. So a larger value is stored in parts below PREFIX/parts, and its key only points to them.
// The parts are written first. The transaction that changes a key also deletes all parts that it does not point to.
import { createHash } from "node:crypto";
import { Etcd3, Range } from "etcd3";
import type { MirrorUrl } from "../../../base/config/index";
import { allowTlsToAddresses } from "../../../cluster/peers/index";
import { CALL_MS, KEPT_VERSIONS } from "./mirror-store";
import type { MirrorEntry, MirrorStore } from "./mirror-store";

/** Versions are padded, so that their keys sort like numbers. */
const VERSION_DIGITS = 12;
/** Leaves room for the keys in the request. */
const MAX_WHOLE_BYTES = 1536 * 1024 - 4096;
const PART_BYTES = 1024 * 1024;
/** Fewer versions of a large catalog are kept, because a full etcd refuses all writes. It holds 2 GiB by default. */
const KEPT_BYTES = 256 * 1024 * 1024;

/** Stands for a large value, which is the bytes of the keys `prefix` + 0, 1, … in this order. */
interface Pointer {
  readonly cluster_id: string;
  readonly version: number;
  readonly parts?: { readonly format: number; readonly prefix: string; readonly count: number };
}

const PARTS_FORMAT = 1;

export class EtcdStore implements MirrorStore {
  private client: Etcd3 | undefined;
  private readonly prefix: string;

  constructor(private readonly url: MirrorUrl) {
    this.prefix = url.path.replace(/\/+$/, "") || "/basalt";
    if (url.scheme === "etcds") allowTlsToAddresses();
  }

  addVersion(entry: MirrorEntry): Promise<void> {
    const { cluster, version, json } = entry;
    const nameOf = (each: number): string =>
      `catalog/${cluster}/${String(each).padStart(VERSION_DIGITS, "0")}`;
    const kept = Math.min(KEPT_VERSIONS, Math.ceil(KEPT_BYTES / Buffer.byteLength(json)));
    const old = [this.prefix, `${this.prefix}/parts`].map(
      (place) => new Range(`${place}/${nameOf(0)}`, `${place}/${nameOf(Math.max(1, version - kept + 1))}`),
    );
    return this.using(async (etcd) => void (await this.replace(etcd, nameOf(version), 0, entry, old)));
  }

  setRoutes(entry: MirrorEntry): Promise<void> {
    const { cluster, version } = entry;
    const { value } = this.piecesOf("routes", entry);
    return this.using(async (etcd) => {
      // Each lost race means that another node has written. So this ends.
      for (;;) {
        const [stored] = (await etcd.get(`${this.prefix}/routes`).exec()).kvs;
        const text = stored?.value.toString() ?? "";
        const [, storedCluster, storedVersion] = /"cluster_id":"([^"]*)","version":(\d+)/.exec(text) ?? [];
        if (text === value || (storedCluster === cluster && Number(storedVersion) > version)) return;
        if (await this.replace(etcd, "routes", stored?.mod_revision ?? 0, entry)) return;
      }
    });
  }

  routes(): Promise<string | undefined> {
    return this.using(async (etcd) => {
      const { kvs, header } = await etcd.get(`${this.prefix}/routes`).exec();
      const text = kvs[0]?.value.toString();
      const parts = text === undefined ? undefined : (JSON.parse(text) as Pointer).parts;
      if (parts === undefined) return text;
      if (parts.format !== PARTS_FORMAT)
        throw new Error(`the routes have the unknown format ${parts.format}`);
      const pieces: Buffer[] = [];
      for (let at = 0; at < parts.count; at++) {
        // A node may have replaced the routes meanwhile.
        const piece = await etcd.get(`${parts.prefix}${at}`).revision(header.revision).buffer();
        if (piece === null) throw new Error(`the key ${parts.prefix}${at} is missing`);
        pieces.push(piece);
      }
      return Buffer.concat(pieces).toString();
    });
  }

  /** Returns false, and leaves the key alone, unless its last change has this revision. That is 0 for a missing key. */
  private async replace(
    etcd: Etcd3,
    name: string,
    revision: string | number,
    entry: MirrorEntry,
    old: readonly Range[] = [],
  ): Promise<boolean> {
    const key = `${this.prefix}/${name}`;
    const unchanged = () => etcd.if(key, "Mod", "==", revision);
    const { value, prefix, parts } = this.piecesOf(name, entry);
    for (const [at, part] of parts.entries())
      if (
        !(
          await unchanged()
            .then(etcd.put(`${prefix}${at}`).value(part))
            .commit()
        ).succeeded
      )
        return false;
    const [all, own] = [Range.prefix(`${this.prefix}/parts/${name}/`), Range.prefix(prefix)];
    const unused = [...old, new Range(all.start, own.start), new Range(own.end, all.end)];
    const changes = [etcd.put(key).value(value), ...unused.map((range) => etcd.delete().inRange(range))];
    return (
      await unchanged()
        .then(...changes)
        .commit()
    ).succeeded;
  }

  /** The digest in `prefix` keeps the parts of nodes apart that write different values at the same time. */
  private piecesOf(
    name: string,
    { cluster, version, json }: MirrorEntry,
  ): { value: string; prefix: string; parts: Buffer[] } {
    const bytes = Buffer.from(json);
    const prefix = `${this.prefix}/parts/${name}/${createHash("sha256").update(bytes).digest("hex")}/`;
    if (bytes.length <= MAX_WHOLE_BYTES) return { value: json, prefix, parts: [] };
    const count = Math.ceil(bytes.length / PART_BYTES);
    const pointer: Pointer = { cluster_id: cluster, version, parts: { format: PARTS_FORMAT, prefix, count } };
    const parts = Array.from({ length: count }, (_, at) =>
      bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES),
    );
    return { value: JSON.stringify(pointer), prefix, parts };
  }

  close(): Promise<void> {
    this.client?.close();
    this.client = undefined;
    return Promise.resolve();
  }

  /** After a failure, a new client connects and logs in at once. The old one would back off for minutes. */
  private async using<Result>(use: (etcd: Etcd3) => Promise<Result>): Promise<Result> {
    const { scheme, hosts, user, password } = this.url;
    const deadline = (): { deadline: number } => ({ deadline: Date.now() + CALL_MS });
    this.client ??= new Etcd3({
      hosts: hosts.map(
        (host) => `${scheme === "etcds" ? "https" : "http"}://${/:\d+$/.test(host) ? host : `${host}:2379`}`,
      ),
      defaultCallOptions: deadline,
      ...(user !== "" && { auth: { username: user, password, callOptions: deadline } }),
    });
    try {
      return await use(this.client);
    } catch (error) {
      await this.close();
      throw error;
    }
  }
}
