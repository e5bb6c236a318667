// The short form of the fuzzing of RESTORE and of dump files. rdb-fuzz.ts says what is checked.
import { fuzzRdb } from "./rdb-fuzz";

test("damaged values and files, and strings that unpack to 512 MiB, end neither in a crash nor in a hang", async () => {
  const counts = await fuzzRdb(Number(process.env["BASALT_SEED"] ?? 1), 600, 50_000);
  for (const count of Object.values(counts)) expect(count).toBeGreaterThan(20);
});
