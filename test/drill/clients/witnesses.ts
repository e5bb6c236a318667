// Checks liveness. Through each of some nodes, a client writes keys of all shards and reads them back, again and again.
//
// Unlike the other clients, a witness never goes to another node. Its values fill more than one packet, so a wrong MTU stops them.
import { errorText } from "../../../src/base/primitives/index";
import { ReplyError } from "../../../src/formats/resp/index";
import { pause, within } from "../../support/cluster/deadlines";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { ConnectionLost } from "../../support/processes/redis-client";
import type { RedisClient } from "../../support/processes/redis-client";

/** Twice the longest pause that the manual allows, for a busy machine. */
export const SERVE_MS = 20_000;
const KEYS = 12;
const VALUE_BYTES = 2000;
const KEY_LIFE_SECONDS = 600;
const PACE_MS = 400;

let lastAttempt = 0;

export class Witnesses {
  /** The longest time that one round of writes and reads has taken, with its retries. */
  longestMs = 0;
  /** The errors that the witnesses got instead of an answer. */
  readonly errors: string[] = [];

  constructor(private readonly cluster: ProcessCluster) {}

  /** Resolves when each of the nodes has served one round. Rejects if that takes too long, or a value is wrong. */
  async serve(nodes: readonly number[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.round(node)));
  }

  /** Repeats that until `work` has ended. */
  async watch(nodes: readonly number[], work: Promise<void>): Promise<void> {
    let hasEnded = false;
    const repeat = async (node: number): Promise<void> => {
      for (; !hasEnded; await pause(PACE_MS)) await this.round(node);
    };
    const ended = work.finally(() => {
      hasEnded = true;
    });
    await Promise.all([ended, ...nodes.map(repeat)]);
  }

  private async round(node: number): Promise<void> {
    const startMs = performance.now();
    let lastError: string | undefined;
    const retry = async (): Promise<void> => {
      for (; ; await pause(PACE_MS)) {
        const error = await this.attempt(node);
        if (error === undefined) return;
        lastError = error;
        this.errors.push(`node ${node}: ${error}`);
      }
    };
    await within(SERVE_MS, `node ${node} has not served its client`, retry()).catch((error: unknown) => {
      throw new Error(errorText(error) + (lastError === undefined ? "" : `. Its last answer: ${lastError}`));
    });
    this.longestMs = Math.max(this.longestMs, performance.now() - startMs);
  }

  /** Returns the error, if there is one. */
  private async attempt(node: number): Promise<string | undefined> {
    const client = await this.cluster.connect(node).catch(errorText);
    if (typeof client === "string") return client;
    try {
      return await writeAndRead(client, ++lastAttempt);
    } catch (error) {
      if (error instanceof ConnectionLost) return error.message;
      throw error;
    } finally {
      await client.close();
    }
  }
}

/** Each attempt has new keys, because a write of a failed one may still take effect. */
async function writeAndRead(client: RedisClient, attempt: number): Promise<string | undefined> {
  const keys = Array.from({ length: KEYS }, (_, at) => `witness:${attempt}:${at}`);
  const valueOf = (key: string): string => key.padEnd(VALUE_BYTES, key);
  const written = await Promise.all(
    keys.map((key) => client.send("SET", key, valueOf(key), "EX", KEY_LIFE_SECONDS)),
  );
  const read = await Promise.all(keys.map((key) => client.send("GET", key)));
  const error = [...written, ...read].find((reply) => reply instanceof ReplyError);
  if (error !== undefined) return error.message;
  const wrong = keys.find((key, at) => read[at] !== valueOf(key));
  if (wrong !== undefined) throw new Error(`${wrong} was written, but the next read does not show it`);
  return undefined;
}
