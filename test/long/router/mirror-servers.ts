// Real servers of etcd and PostgreSQL on loopback, from Debian's packages etcd-server and postgresql. Both need a password, and keep their
// data when they restart. This file is shared by tests and holds no test.
import { execFile, spawn, spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Etcd3 } from "etcd3";
import { Client } from "pg";
import { eventually } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { temporaryDirectory } from "../../support/processes/basalt-process";

export const PASSWORD = "mirror-secret";

export abstract class MirrorServer {
  protected readonly directory = temporaryDirectory("mirror");
  protected port = 0;
  private child: ChildProcess | undefined;

  abstract get url(): string;
  /** The published versions of the catalog, in order. */
  abstract versions(): Promise<number[]>;
  protected abstract spawn(): Promise<ChildProcess>;
  /** Rejects until the server answers. */
  protected abstract prepare(): Promise<unknown>;

  async start(): Promise<void> {
    this.port ||= await freePort();
    this.child = await this.spawn();
    await eventually(30_000, "the mirror does not start", () =>
      this.prepare().then(
        () => true,
        () => undefined,
      ),
    );
  }

  async stop(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    if (child?.kill("SIGINT") === true) await once(child, "exit");
  }

  async remove(): Promise<void> {
    await this.stop();
    this.directory.remove();
  }
}

export class EtcdServer extends MirrorServer {
  static readonly isInstalled = spawnSync("etcd", ["--version"]).status === 0;
  private peerPort = 0;
  private hasPassword = false;

  get url(): string {
    return `etcd://root:${PASSWORD}@127.0.0.1:${this.port}/test`;
  }

  versions(): Promise<number[]> {
    return this.using(async (etcd) => {
      const values = await etcd.getAll().prefix("/test/catalog/").json();
      return Object.values(values).map((value) => (value as { version: number }).version);
    });
  }

  /** All keys below the prefix, with their values. */
  contents(): Promise<Record<string, string>> {
    return this.using(async (etcd) => {
      const contents: Record<string, string> = {};
      for (const key of await etcd.getAll().prefix("/test/").keys())
        contents[key] = (await etcd.get(key).string())!;
      return contents;
    });
  }

  protected async spawn(): Promise<ChildProcess> {
    this.peerPort ||= await freePort();
    const [clients, peers] = [this.port, this.peerPort].map((port) => `http://127.0.0.1:${port}`);
    const flags = [
      "--data-dir",
      this.directory.path,
      "--listen-client-urls",
      clients!,
      "--advertise-client-urls",
      clients!,
      "--listen-peer-urls",
      peers!,
      "--initial-advertise-peer-urls",
      peers!,
      "--initial-cluster",
      `default=${peers}`,
    ];
    return spawn("etcd", flags, { stdio: "ignore" });
  }

  protected prepare(): Promise<unknown> {
    return this.using(async (etcd) => {
      await etcd.get("/test");
      if (this.hasPassword) return;
      await etcd.role("root").create();
      await (await etcd.user("root").create(PASSWORD)).addRole("root");
      await etcd.auth.authEnable();
      this.hasPassword = true;
    });
  }

  private async using<Result>(use: (etcd: Etcd3) => Promise<Result>): Promise<Result> {
    const auth = { username: "root", password: PASSWORD };
    const etcd = new Etcd3({ hosts: `http://127.0.0.1:${this.port}`, ...(this.hasPassword && { auth }) });
    return use(etcd).finally(() => etcd.close());
  }
}

const POSTGRES = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. */
const OWNER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

export class PostgresServer extends MirrorServer {
  static readonly isInstalled = existsSync(POSTGRES);

  get url(): string {
    return `postgres://mirror:${PASSWORD}@127.0.0.1:${this.port}/postgres`;
  }

  async versions(): Promise<number[]> {
    const rows = await this.query("SELECT catalog->'version' AS value FROM basalt_catalog ORDER BY version");
    return rows.map(({ value }) => value);
  }

  protected async spawn(): Promise<ChildProcess> {
    const { path } = this.directory;
    const [bin, data, passwordFile] = [
      join(POSTGRES, readdirSync(POSTGRES)[0]!, "bin"),
      join(path, "data"),
      join(path, "password"),
    ];
    const options = { ...OWNER, cwd: path };
    if (!existsSync(data)) {
      writeFileSync(passwordFile, PASSWORD);
      if (OWNER !== undefined) for (const each of [path, passwordFile]) chownSync(each, OWNER.uid, OWNER.gid);
      const flags = [
        "-D",
        data,
        "-U",
        "mirror",
        "-A",
        "scram-sha-256",
        "--pwfile",
        passwordFile,
        "--no-sync",
        "--no-locale",
      ];
      await promisify(execFile)(join(bin, "initdb"), flags, options);
    }
    const flags = ["-D", data, "-h", "127.0.0.1", "-p", String(this.port), "-k", ""];
    return spawn(join(bin, "postgres"), flags, { ...options, stdio: "ignore" });
  }

  protected prepare(): Promise<unknown> {
    return this.query("SELECT 1");
  }

  private async query(text: string): Promise<{ value: number }[]> {
    const client = new Client(this.url);
    await client.connect();
    return (await client.query<{ value: number }>(text).finally(() => client.end())).rows;
  }
}
