// The long form of the fuzzing of RESTORE and of dump files. BASALT_SEED sets the first seed.
import { fuzzRdb } from "../unit/formats/rdb/fuzz/rdb-fuzz";

const SEEDS = 10;
const ROUNDS = 10_000;
const SEED_TIMEOUT_MS = 180_000;

test(
  "100,000 damaged values and files end neither in a crash nor in a hang",
  async () => {
    const first = Number(process.env["BASALT_SEED"] ?? Date.now());
    for (let seed = first; seed < first + SEEDS; seed++) {
      const counts = await fuzzRdb(seed, ROUNDS, SEED_TIMEOUT_MS);
      for (const count of Object.values(counts)) expect(count).toBeGreaterThan(ROUNDS / 50);
    }
  },
  SEEDS * SEED_TIMEOUT_MS,
);
