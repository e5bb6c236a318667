// The parameters that CONFIG SET changes on all nodes of a cluster.
//
//   CONFIG SET ──▶ leader of group 1 ──row──▶ all nodes, which look ten times a second
//                      └──message when committed, and to each node that connects──▶ all nodes, at once
//
// Each node syncs a copy to its metadata. After a crash, the row is back only when the log is replayed, and a node must not serve
// without its password until then.
//
// A stored value replaces that of the node's options. But the later decision wins: if an option is changed afterwards, it counts on that
// node, until the next CONFIG SET of the parameter. So a rolling restart with a new --requirepass works. An empty option never wins,
// and a node that starts with a password is not opened by a change from before its start.
import { createHash } from "node:crypto";
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { isReleased } from "../../kv/index";
import type { AwaitedBatch } from "../../kv/index";
import type { Storage } from "../../../storage/engine/index";
import type { MissedChanges } from "../users/missed-changes";
import type { Broadcasts } from "../bus/broadcasts";
import type { ParameterRegistry } from "./parameter-registry";
import { SETTINGS_KEY, decodeCopy, decodeSettings, encodeCopy } from "./stored-settings";
import type { CopiedSetting, StoredSetting } from "./stored-settings";

const GROUP = 1;
const COPY = "settings";

export interface SharedSettingsOptions {
  readonly parameters: ParameterRegistry;
  readonly storage: Pick<Storage, "get" | "readMetadata" | "writeMetadata">;
  readonly broadcasts: Broadcasts;
  readonly missedChanges: Pick<MissedChanges, "includes" | "taking">;
}

export class SharedSettings {
  private readonly committed = new Map<ByteString, CopiedSetting>();
  /** The version of each value that this node uses. On the leader, it may not be committed yet. */
  private readonly used = new Map<ByteString, ByteString>();
  /** The values of the node's own options, noted before they are replaced. */
  private readonly configured = new Map<ByteString, ByteString>();
  /** The digests of the values that CONFIG REWRITE has put into the node's file. The next start may find one of them as the option. */
  private readonly rewritten = new Map<ByteString, ByteString>();
  private lastRow: ByteString | undefined;

  constructor(private readonly options: SharedSettingsOptions) {}

  /** Whether CONFIG SET stores its values. A node without a port for others keeps them in memory, as Redis does. */
  get areStored(): boolean {
    return this.options.broadcasts.areWanted || this.committed.size > 0;
  }

  /** The committed values. */
  get all(): readonly StoredSetting[] {
    return Array.from(this.committed.values(), ({ name, value, version }) => ({ name, value, version }));
  }

  /** The names of the parameters whose stored values differ from the node's options, by which of the two counts. */
  get differences(): Record<"stored" | "configured", readonly ByteString[]> {
    const differing = [...this.committed.values()].filter(
      ({ name, value }) => this.configuredValue(name) !== value,
    );
    return {
      stored: differing.filter((setting) => !this.isOverridden(setting)).map(({ name }) => name),
      configured: differing.filter((setting) => this.isOverridden(setting)).map(({ name }) => name),
    };
  }

  /** Call this when the node's own options are loaded. */
  start(): void {
    // A CONFIG SET that is not stored, or one of another name of the same setting, would hide them.
    for (const name of this.options.parameters.names) this.configuredValue(name);
    const copy = decodeCopy(this.options.storage.readMetadata(COPY) ?? null);
    for (const setting of copy) this.committed.set(setting.name, setting);
    this.use(copy.filter((setting) => !this.isOverridden(setting)));
    this.refresh();
  }

  /** This node has evaluated a change. It counts here at once, so that the client's next command sees it. */
  changed(settings: readonly StoredSetting[], awaited: AwaitedBatch | undefined): void {
    this.use(settings);
    this.options.broadcasts.send({ kind: "sharedSettings", settings }, awaited);
    if (awaited === undefined || isReleased(awaited)) return this.take(settings);
    awaited.source.waitFor(awaited.sequence, {
      released: () => this.take(settings),
      lost: () => this.restore(settings),
    });
  }

  /** These values are committed. */
  take(settings: readonly StoredSetting[]): void {
    const news = settings.filter(({ name, version }) => version > (this.committed.get(name)?.version ?? ""));
    if (news.length === 0) return;
    const copied = news.map((setting) => ({ ...setting, replaced: this.replacedBy(setting) }));
    for (const setting of copied) this.committed.set(setting.name, setting);
    this.use(copied.filter((setting) => !this.isOverridden(setting)));
    this.options.storage.writeMetadata(COPY, encodeCopy([...this.committed.values()]), "mayLag");
  }

  /** Call this before the present values are written to the configuration file. */
  rewriting(): void {
    const { parameters } = this.options;
    for (const name of parameters.names) {
      const [known, digest] = [this.rewritten.get(name) ?? "", digestOf(parameters.find(name)!.get())];
      if (!known.includes(digest)) this.rewritten.set(name, known + digest);
    }
  }

  /** Call this ten times a second. */
  refresh(): void {
    const row = this.options.storage.get(GROUP, SETTINGS_KEY, "anywhere");
    if (typeof row === "string" && row !== this.lastRow) {
      this.lastRow = row;
      this.take(decodeSettings(this.lastRow));
    }
  }

  /** A node has connected. If it is new, it would otherwise be without the password until it has all data of group 1. */
  greet(node: number): void {
    if (this.committed.size === 0) return;
    this.options.broadcasts.tell(node, { kind: "sharedSettings", settings: this.all });
  }

  /** Two parameters may be names of one setting, so the values are set in the order of their changes. */
  private use(settings: readonly StoredSetting[]): void {
    const inOrder = settings.toSorted((one, other) => (one.version < other.version ? -1 : 1));
    for (const { name, value, version } of inOrder) {
      if (version <= (this.used.get(name) ?? "")) continue;
      this.used.set(name, version);
      this.options.missedChanges.taking(version, () => this.set(name, value));
    }
  }

  /** A change was lost before its commit. */
  private restore(settings: readonly StoredSetting[]): void {
    for (const { name } of settings) {
      const before = this.committed.get(name);
      this.used.set(name, before?.version ?? "");
      this.set(
        name,
        before === undefined || this.isOverridden(before) ? this.configuredValue(name) : before.value,
      );
    }
  }

  private set(name: ByteString, value: ByteString): void {
    const failure = this.options.parameters.adopt(name, value);
    assert(failure === undefined, "all nodes of one level accept the same values");
  }

  /** The digests of the options that a new value replaces on this node. */
  private replacedBy({ name, value, version }: StoredSetting): ByteString {
    if (name === "requirepass" && value === "" && this.options.missedChanges.includes(version)) return "";
    return digestOf(this.configuredValue(name)) + (this.rewritten.get(name) ?? "");
  }

  private isOverridden({ name, replaced }: CopiedSetting): boolean {
    const option = this.configuredValue(name);
    return option !== "" && !replaced.includes(digestOf(option));
  }

  private configuredValue(name: ByteString): ByteString {
    const value = this.configured.get(name) ?? this.options.parameters.find(name)?.get() ?? "";
    this.configured.set(name, value);
    return value;
  }
}

/** A password from the options must not reach the disk. */
function digestOf(value: ByteString): ByteString {
  return createHash("sha256").update(value, "latin1").digest("binary");
}
