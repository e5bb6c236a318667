// Calls of a file system that may hang, as NFS does while its server is away.
//
// Node has four threads for files and for signatures. All folders of a process share two of them. Node also waits for these threads when the
// process exits, so a call that is still running makes it exit through the addon.
import { loadAddon } from "../../addon/index";

const PARALLEL_CALLS = 2;
const waiting: (() => void)[] = [];
let running = 0;

export async function fileCall<T>(run: () => Promise<T>): Promise<T> {
  if (running === PARALLEL_CALLS) await new Promise<void>((resume) => waiting.push(resume));
  else if (running++ === 0) process.on("exit", exitAtOnce);
  try {
    return await run();
  } finally {
    const next = waiting.shift();
    if (next !== undefined) next();
    else if (--running === 0) process.off("exit", exitAtOnce);
  }
}

function exitAtOnce(code: number): void {
  loadAddon().system.exit(code);
}
