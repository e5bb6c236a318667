// The type of an event, and the data that several events share.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Stage } from "./stage";

export interface Scene {
  readonly stage: Stage;
  /** The share of the usual amount of data. */
  readonly scale: number;
  /** Call this if the event begins later than `run`. */
  readonly begin: () => void;
}

export interface ClusterEvent {
  readonly title: string;
  /** Before the quiet seconds. */
  prepare?(scene: Scene): Promise<void>;
  /** Resolves when the event is over. */
  run(scene: Scene): Promise<void>;
  /** Proves that the event has happened, and undoes what would disturb the next one. */
  finish?(scene: Scene): Promise<void>;
}

/** A shard keeps 64 MiB of log. With less data, nothing would need a snapshot or a base, and no value would be compressed. */
const BALLAST = { keys: 48_000, valueBytes: 2048 };
const FLUSH_MS = 200;

const withBallast = new WeakSet<Stage>();

/** Gives shard 1 so many values that the start of its log is gone. They compress to half. */
export async function addBallast({ stage }: Scene): Promise<void> {
  if (withBallast.has(stage)) return;
  withBallast.add(stage);
  const tag = await stage.tagOfFirstShard();
  const valueOf = (): string =>
    randomBytes(BALLAST.valueBytes / 4)
      .toString("hex")
      .padEnd(BALLAST.valueBytes);
  await stage.fill(BALLAST.keys, (at) => ["SET", `ballast:${tag}:${at}`, valueOf()]);
  await flush(stage);
}

export async function flush(stage: Stage): Promise<void> {
  await stage.askAllNodes("BGREWRITEAOF");
  await sleep(FLUSH_MS);
}
