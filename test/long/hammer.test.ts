// An hour of random commands from the server's own documentation; the short form is test/integration/hammer.test.ts.
import { appendFileSync } from "node:fs";
import { hammerFor } from "../support/processes/hammer-process";

const SECONDS = Number(process.env["BASALT_HAMMER_SECONDS"] ?? 3600);

test.each([1, 3])(
  "with %i nodes, every command of an hour is answered and nothing is lost",
  async (nodes) => {
    const output = await hammerFor(SECONDS, nodes, nodes > 1 ? ["--moves"] : []);
    const file = process.env["BASALT_LONG_REPORT"];
    if (file !== undefined)
      appendFileSync(file, `- hammer: ${SECONDS} s, ${output.split("\n")[0]}, no failure\n`);
  },
  (SECONDS + 600) * 1000,
);

test(
  "so it is with three cores",
  async () => {
    await hammerFor(SECONDS / 4, 1, ["--cores", "3"]);
  },
  (SECONDS + 600) * 1000,
);

test(
  "and with a standby",
  async () => {
    await hammerFor(SECONDS / 4, 1, ["--shards", "3", "--standby"]);
  },
  (SECONDS + 600) * 1000,
);
