// An hour of random commands on three nodes while keys move, and a quarter of an hour with a standby.
import { LIMIT_MS, SECONDS, hammer } from "./long-run";

test("every command is answered, and nothing is lost", () => hammer(SECONDS, 3, ["--moves"]), LIMIT_MS);

test("so it is with a standby", () => hammer(SECONDS / 4, 1, ["--shards", "3", "--standby"]), LIMIT_MS);
