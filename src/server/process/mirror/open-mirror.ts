// Loads the library of a mirror only if it is used.
import { mirrorUrlOf } from "../../../base/config/index";
import type { MirrorStore } from "./mirror-store";

/** Connects at the first call of the store. */
export async function openMirror(url: string): Promise<MirrorStore> {
  const parts = mirrorUrlOf(url)!;
  if (parts.scheme.startsWith("etcd")) return new (await import("./etcd-store.js")).EtcdStore(parts);
  return new (await import("./postgres-store.js")).PostgresStore(url);
}
