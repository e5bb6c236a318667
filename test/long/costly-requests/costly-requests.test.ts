// Requests that cost far more than their size suggests, on all protocols. The server has a small heap, and must answer each one rightly and
// within the test's time. The report has the longest wait of a PING during each request. No such time is asserted.
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { longestWaitMs } from "../long-commands/longest-wait";
import { API_TRIALS } from "./api-trials";
import { REDIS_TRIALS } from "./redis-trials";
import { TrialServer } from "./trial-server";

const TIMEOUT_MS = 180_000;

test.each(Object.entries({ ...REDIS_TRIALS, ...API_TRIALS }))(
  "%s",
  async (_, trials) => {
    const directory = temporaryDirectory("costly-requests");
    const server = await TrialServer.start(directory.path);
    const timer = setTimeout(() => void server.process.kill(), TIMEOUT_MS);
    try {
      const pinger = await RedisClient.connect(server.process.redisPort);
      const wrong: string[] = [];
      for (const { name, prepare, reply: expected } of trials) {
        const send = prepare(server);
        const [sentMs, reply] = [performance.now(), send()];
        const waitMs = await longestWaitMs(pinger, reply).catch((cause: unknown) => {
          throw new Error(`The server has ended during ${name}: ${server.process.output.slice(-2000)}`, {
            cause,
          });
        });
        if (!expected.test(await reply)) wrong.push(`${name}: ${await reply}`);
        const line = `${name}: ${((performance.now() - sentMs) / 1000).toFixed(1)} s, longest PING ${waitMs.toFixed(0)} ms`;
        process.stdout.write(`${line}\n`);
        reportLine(line);
      }
      expect(wrong).toEqual([]);
    } finally {
      clearTimeout(timer);
      await server.process.kill();
      directory.remove();
    }
  },
  2 * TIMEOUT_MS,
);
