// How long clients cannot write after the leader was killed, and while leadership is handed over by a clean stop. The
// times go to the report. Their bounds follow from the election timeout, and leave room for a busy machine.
import { appendFileSync } from "node:fs";
import { ProcessCluster } from "../../support/cluster/process-cluster";
import { pause } from "../../support/cluster/deadlines";

const ROUNDS = 20;
/** The restarted node catches up, and the new leader gets a lease. */
const REST_MS = 1500;
/** A kill costs one election, and a few more if votes split. A clean stop needs none, so it must be faster than one. */
const BOUNDS_MS = { kill: { median: 2500, worst: 6000 }, stop: { median: 500, worst: 3000 } } as const;

/** Ends the leader, and measures until a client of another node has written something. */
async function gapMs(cluster: ProcessCluster, end: "kill" | "stop"): Promise<number> {
  const leader = await cluster.leader();
  const client = await cluster.connect(cluster.running.find((node) => node !== leader)!);
  await client.send("SET", "key", "before");
  const beganMs = performance.now();
  const ended = cluster[end](leader);
  let longestMs = 0;
  let lastMs = beganMs;
  // After a clean stop has begun, the old leader still serves for a moment. So look for the longest gap until a write
  // that began after the end has succeeded.
  for (let isOver = false; !isOver;) {
    expect(performance.now() - lastMs).toBeLessThan(BOUNDS_MS[end].worst);
    const hasEnded = !cluster.running.includes(leader);
    if ((await client.send("SET", "key", "after")) !== "OK") continue;
    const nowMs = performance.now();
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
    isOver = hasEnded;
  }
  await ended;
  await client.close();
  await cluster.start(leader);
  await cluster.caughtUp(leader);
  await pause(REST_MS);
  return longestMs;
}

test.each(["kill", "stop"] as const)("the gap for writers after a %s of the leader", async (end) => {
  const cluster = await ProcessCluster.found();
  const gaps: number[] = [];
  try {
    for (let round = 0; round < ROUNDS; round++) gaps.push(await gapMs(cluster, end));
  } finally {
    await cluster.close();
  }
  gaps.sort((one, other) => one - other);
  const [median, worst] = [gaps[ROUNDS / 2]!, gaps[ROUNDS - 1]!].map(Math.round);
  const line = `${end} of the leader, ${ROUNDS} times: writers waited ${median} ms (median), ${worst} ms (worst)`;
  process.stdout.write(`${line}\n`);
  const file = process.env["BASALT_LONG_REPORT"];
  if (file !== undefined) appendFileSync(file, `- ${line}\n`);
  expect(median).toBeLessThan(BOUNDS_MS[end].median);
  expect(worst).toBeLessThan(BOUNDS_MS[end].worst);
});
