// A mirror in etcd: PREFIX/routes, and PREFIX/catalog/CLUSTER/VERSION.
import { Etcd3, Range } from "etcd3";
import type { MirrorUrl } from "../../config/index";
import { CALL_MS, KEPT_VERSIONS } from "./mirror-store";
import type { MirrorEntry, MirrorStore } from "./mirror-store";

/** Versions are padded, so that their keys sort like numbers. */
const VERSION_DIGITS = 12;

export class EtcdStore implements MirrorStore {
  private client: Etcd3 | undefined;
  private readonly prefix: string;

  constructor(private readonly url: MirrorUrl) {
    this.prefix = url.path.replace(/\/+$/, "") || "/basalt";
  }

  addVersion({ cluster, version, json }: MirrorEntry): Promise<void> {
    const keyOf = (each: number): string =>
      `${this.prefix}/catalog/${cluster}/${String(each).padStart(VERSION_DIGITS, "0")}`;
    const key = keyOf(version);
    const old = new Range(keyOf(0), keyOf(Math.max(1, version - KEPT_VERSIONS + 1)));
    return this.using(async (etcd) => {
      await etcd
        .if(key, "Create", "==", 0)
        .then(etcd.put(key).value(json), etcd.delete().inRange(old))
        .commit();
    });
  }

  setRoutes({ cluster, version, json }: MirrorEntry): Promise<void> {
    const key = `${this.prefix}/routes`;
    return this.using(async (etcd) => {
      // Each lost race means that another node has written. So this ends.
      for (;;) {
        const [stored] = (await etcd.get(key).exec()).kvs;
        const text = stored?.value.toString() ?? "";
        const [, storedCluster, storedVersion] = /"cluster_id":"([^"]*)","version":(\d+)/.exec(text) ?? [];
        if (text === json || (storedCluster === cluster && Number(storedVersion) > version)) return;
        const unchanged = etcd.if(key, "Mod", "==", stored?.mod_revision ?? 0);
        if ((await unchanged.then(etcd.put(key).value(json)).commit()).succeeded) return;
      }
    });
  }

  routes(): Promise<string | undefined> {
    return this.using(async (etcd) => (await etcd.get(`${this.prefix}/routes`).string()) ?? undefined);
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
