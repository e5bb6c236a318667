// A minute of random commands from the server's own documentation, with restarts and kills. The long form is
// in test/long/hammer/.
import { hammerFor } from "../support/processes/hammer-process";

test("a hammered server answers every command and loses nothing", async () => {
  await hammerFor(Number(process.env["BASALT_HAMMER_SECONDS"] ?? 60), 1, ["--lenient"]);
});
