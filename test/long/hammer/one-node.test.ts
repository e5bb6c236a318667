// An hour of random commands from the server's own documentation on one node, and a quarter of an hour with three cores.
import { LIMIT_MS, SECONDS, hammer } from "./long-run";

test("every command is answered, and nothing is lost", () => hammer(SECONDS, 1), LIMIT_MS);

test("so it is with three cores", () => hammer(SECONDS / 4, 1, ["--cores", "3"]), LIMIT_MS);
