// The load of a web application over months: pages are overwritten, sessions expire, and jobs pass through queues.
import { SeededRandom } from "../../../src/base/primitives/index";
import { KEY, NEW_ELEMENT, SCORE, VALUE } from "./request-template";
import type { WeightedRequest, WorkloadForm } from "./workload";

export const SESSION_BYTES = 400;
export const SESSION_SECONDS = 20;
/** Sessions differ, so that their compression gains little. */
const SESSION_VALUES = 32;
const JOB = "j".repeat(100);

const sessions = Array.from({ length: SESSION_VALUES }, (_, seed): WeightedRequest => {
  const value = new SeededRandom(seed).bytes(SESSION_BYTES / 2).toString("hex");
  return {
    parts: ["SET", NEW_ELEMENT, value, "EX", String(SESSION_SECONDS)],
    reply: "ok",
    weight: 30 / SESSION_VALUES,
  };
});

export const churnWorkload: WorkloadForm<"strings"> = {
  title: "pages, sessions and queues",
  preload: "strings",
  requests: [
    { parts: ["GET", KEY], reply: "value", weight: 25 },
    { parts: ["SET", KEY, VALUE], reply: "ok", weight: 15 },
    { parts: ["RPUSH", "jobs", JOB], reply: "any", weight: 8 },
    { parts: ["LPOP", "jobs"], reply: "any", weight: 8 },
    { parts: ["ZADD", "delayed", SCORE, NEW_ELEMENT], reply: "digit", weight: 5 },
    { parts: ["ZPOPMIN", "delayed"], reply: "any", weight: 5 },
    { parts: ["XADD", "events", "MAXLEN", "~", "10000", "*", "job", JOB], reply: "any", weight: 4 },
    ...sessions,
  ],
};
