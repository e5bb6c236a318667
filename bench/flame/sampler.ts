// A server loads this file before its own code. One SIGUSR2 starts V8's profiler, and the next writes the profile beside the data
// directory. It costs nothing before, and needs no other program.
import { renameSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";

const SAMPLE_US = 400;

let session: Session | undefined;

function toggle(): void {
  if (session === undefined) {
    session = new Session();
    session.connect();
    session.post("Profiler.enable");
    session.post("Profiler.setSamplingInterval", { interval: SAMPLE_US });
    session.post("Profiler.start");
    return;
  }
  session.post("Profiler.stop", (error, { profile }) => {
    if (error !== null) throw error;
    const file = join(process.argv[process.argv.indexOf("--data-dir") + 1]!, "../profile.json");
    writeFileSync(`${file}.part`, JSON.stringify(profile));
    renameSync(`${file}.part`, file);
  });
  session.disconnect();
  session = undefined;
}

if (isMainThread) process.on("SIGUSR2", toggle);
