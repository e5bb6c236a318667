// Fifty kills under load. The short form is test/integration/storage/engine/kill.test.ts.
import { appendFileSync } from "node:fs";
import { killRounds } from "../support/processes/kill-rounds";

test("fifty kills under load lose no acknowledged write", async () => {
  const file = process.env["BASALT_LONG_REPORT"];
  await killRounds(50, (line) => {
    process.stdout.write(`${line}\n`);
    if (file !== undefined) appendFileSync(file, `- ${line}\n`);
  });
}, 900_000);
