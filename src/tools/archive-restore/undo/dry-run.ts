// Takes the place of `DumpLoad` for --dry-run: it stores nothing, and names the live keys that would be replaced.
import type { ByteString } from "../../../base/primitives/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";
import type { ProgressLine } from "../../terminal/index";
import { count, shownName } from "../../terminal/index";
import type { Refusal, TargetOptions } from "../../key-transfer/index";
import { RedisConnection } from "../../key-transfer/index";

const KEYS_A_PIPELINE = 1000;

export class DryRun {
  private connection: RedisConnection | undefined;
  private database = 0;
  private readonly names: ByteString[] = [];
  private readonly counts = { replaced: 0, added: 0, refused: 0 };

  constructor(
    private readonly target: TargetOptions,
    private readonly progress: ProgressLine,
  ) {}

  async connect(): Promise<void> {
    this.connection = await RedisConnection.open(this.target.address);
  }

  async add({ key: { database, name } }: { readonly kind: "key"; readonly key: KeyRecord }): Promise<void> {
    if (database !== this.database || this.names.length === KEYS_A_PIPELINE) await this.ask();
    this.database = database;
    this.names.push(name);
  }

  refuse({ database, name, error }: Refusal): void {
    this.counts.refused++;
    this.progress.say(`Would fail: ${shownName(name)} in database ${database}: ${error}`);
  }

  /** Returns whether no key would fail. */
  async finish(): Promise<boolean> {
    await this.ask();
    const { replaced, added, refused } = this.counts;
    this.progress.say(
      `Keys that would be replaced: ${count(replaced)}. Keys that would be added: ${count(added)}. Nothing was changed.`,
    );
    return refused === 0;
  }

  close(): void {
    this.connection?.close();
  }

  private async ask(): Promise<void> {
    const { database, counts, progress } = this;
    const names = this.names.splice(0);
    if (names.length === 0) return;
    const select = ["SELECT", this.target.databases.targetOf(database)];
    const [selected, ...replies] = await this.connection!.pipeline([
      select,
      ...names.map((name) => ["EXISTS", name]),
    ]);
    for (const [at, name] of names.entries()) {
      const reply = selected instanceof ReplyError ? selected : replies[at];
      if (reply instanceof ReplyError) this.refuse({ database, name, error: reply.message });
      else if (reply === 0) counts.added++;
      else {
        counts.replaced++;
        progress.say(`Would replace: ${shownName(name)} in database ${database}`);
      }
    }
  }
}
