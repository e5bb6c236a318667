// Commands with half a million arguments or elements run beside a client that sends PING. The report has the longest wait of a PING during
// each command. No time is asserted.
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { ReplyError } from "../../../src/formats/resp/index";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { longestWaitMs } from "./longest-wait";
import { scenariosOf } from "./scenarios";

const COUNT = 500_000;

test.each(Object.entries(scenariosOf(COUNT)))(
  "%s: long commands succeed beside another client",
  async (_, commands) => {
    const directory = temporaryDirectory("long-commands");
    const server = await BasaltProcess.start({ directory: directory.path });
    try {
      const client = await RedisClient.connect(server.redisPort);
      const pinger = await RedisClient.connect(server.redisPort);
      for (const [first, others] of commands) {
        const replies = String(first[0]).endsWith("SUBSCRIBE") ? COUNT : 1;
        const reply = client.sendWords([...first, ...(others?.() ?? [])], replies);
        const sentMs = performance.now();
        const waitMs = await longestWaitMs(pinger, reply);
        expect(await reply).not.toBeInstanceOf(ReplyError);
        const seconds = (performance.now() - sentMs) / 1000;
        const line = `${first.slice(0, 2).join(" ")}: ${seconds.toFixed(1)} s, longest PING ${waitMs.toFixed(0)} ms`;
        process.stdout.write(`${line}\n`);
        reportLine(line);
      }
    } finally {
      await server.kill();
      directory.remove();
    }
  },
);
