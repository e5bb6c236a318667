// The server's own view of its clients and its memory, for the report of a failure. It shows whether the server runs a
// command, holds it back, or has never read it.
import { setTimeout as sleep } from "node:timers/promises";
import { RedisClient } from "../../support/processes/redis-client";

const QUESTIONS = [
  ["INFO", "clients", "memory", "persistence", "stats", "replication"],
  ["CLIENT", "LIST"],
] as const;
const ANSWER_LIMIT_MS = 5000;

/** The answers to INFO and CLIENT LIST. Never rejects: a server that has ended is described, too. */
export async function describeState(port: number): Promise<string> {
  const none = sleep(ANSWER_LIMIT_MS, "It does not answer INFO and CLIENT LIST.", { ref: false });
  return Promise.race([ask(port), none]).catch((error: unknown) => `It cannot be asked: ${String(error)}`);
}

async function ask(port: number): Promise<string> {
  const client = await RedisClient.connect(port);
  const answers = await Promise.all(QUESTIONS.map((words) => client.send(...words)));
  await client.close();
  return answers.map(String).join("\n");
}
