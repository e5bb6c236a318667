// A scripted cluster whose tests send commands with any words, and read feeds.
import { slotOfString } from "../../../src/base/primitives/index";
import type { Evaluator } from "../../../src/database/kv/index";
import { ReplyError } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import { LocalClient } from "../shards/local-client";
import { ScriptedCluster } from "../shards/scripted-cluster";
import { entriesOf } from "./feed-replay";
import type { Entry } from "./feed-replay";

/** A text is split at its spaces. */
export type Command = string | readonly string[];

export class FeedCluster {
  private marks = 0;
  private readonly lastIds = new Map<string, string>();

  private constructor(readonly scripted: ScriptedCluster) {}

  /** Node 1 leads group 1, node 2 group 2, and node 3 group 3. */
  static async start(): Promise<FeedCluster> {
    return new FeedCluster(await ScriptedCluster.start());
  }

  /** A name with which `prefix` gives a key of this group. */
  nameIn(group: number, prefix: string): string {
    const { routes } = this.scripted.world.processes[0]!.shards;
    for (let name = 0; ; name++)
      if (routes.groupOf(slotOfString(prefix + name)) === group) return String(name);
  }

  keyIn(group: number, prefix = "k"): string {
    return prefix + this.nameIn(group, prefix);
  }

  /** The name of a feed whose stream lies in this group. */
  feedIn(group: number, prefix = "f"): string {
    return prefix + this.nameIn(group, `basalt:feed:${prefix}`);
  }

  leader(group: number): Evaluator {
    return this.scripted.leaderOf(group)!.replicas.find((each) => each.group.id === group)!.evaluator;
  }

  /** Stops the deliveries of a group's present leader, until the result is called. */
  stall(group: number): () => void {
    const { feeds } = this.leader(group);
    const { onBacklog, onRecord } = feeds;
    feeds.onBacklog = undefined;
    feeds.onRecord = undefined;
    return () => void Object.assign(feeds, { onBacklog, onRecord });
  }

  /** The result waits for the replies. */
  begin(node: number, ...commands: readonly Command[]): () => Promise<readonly Reply[]> {
    const client = new LocalClient(this.scripted.process(node));
    client.send(...commands.map((each) => (typeof each === "string" ? each.split(" ") : each)));
    return async () => {
      await this.scripted.world.runUntil(
        "commands are answered",
        () => client.replies.length === commands.length,
      );
      client.close();
      return client.replies;
    };
  }

  /** Sends a pipeline through node 1. Gives the last reply, and throws at any error. */
  async send(...commands: readonly Command[]): Promise<Reply> {
    const replies = await this.begin(1, ...commands)();
    const error = replies.find((reply) => reply instanceof ReplyError);
    if (error !== undefined) throw new Error(error.message);
    return replies.at(-1)!;
  }

  runFor(ms: number): Promise<void> {
    return this.scripted.world.runFor(ms);
  }

  /** The entries that the stream has now. */
  async entries(feed: string, after = "0"): Promise<Entry[]> {
    return entriesOf(await this.send(`XRANGE basalt:feed:${feed} (${after} +`));
  }

  /** The entries of all changes since the last call. */
  async news(feed: string): Promise<Entry[]> {
    const text = `sync-${++this.marks}`;
    await this.send(`FEED MARK ${feed} ${text}`);
    for (let tries = 0; tries < 100; tries++) {
      await this.runFor(30);
      const entries = await this.entries(feed, this.lastIds.get(feed));
      if (entries.at(-1)?.text !== text) continue;
      this.lastIds.set(feed, entries.pop()!.id);
      return entries;
    }
    throw new Error("The mark has not arrived.");
  }

  /** The same, each as one line without its times. */
  async lines(feed: string): Promise<string[]> {
    return (await this.news(feed)).map(lineOf);
  }

  async report(feed: string): Promise<Record<string, Reply>> {
    const reports = ((await this.send("FEED LIST")) as Reply[][]).map((words) =>
      Object.fromEntries(
        words.flatMap((word, at) => (at % 2 === 0 ? [[word as string, words[at + 1]!]] : [])),
      ),
    );
    return reports.find(({ name }) => name === feed)!;
  }
}

export function lineOf({ event, db, other, key, type, value, reason, text }: Entry): string {
  return [event, db, other, key, type, value, reason, text].filter((field) => field !== undefined).join(" ");
}
