// Calls of a file system that may hang, as NFS does while its server is away.
//
// Node has four threads for files and for signatures. All folders of a node share two of them. Node also waits for these threads when the
// process exits, so a call that is still running makes it exit through the addon.
import { loadAddon } from "../../addon/index";

export type FileCall = <T>(run: () => Promise<T>) => Promise<T>;

const PARALLEL_CALLS = 2;

export function limitedFileCalls(): FileCall {
  const waiting: (() => void)[] = [];
  const exitAtOnce = (code: number): void => loadAddon().system.exit(code);
  let running = 0;
  return async (run) => {
    if (running === PARALLEL_CALLS) await new Promise<void>((resume) => waiting.push(resume));
    else if (running++ === 0) process.on("exit", exitAtOnce);
    try {
      return await run();
    } finally {
      const next = waiting.shift();
      if (next !== undefined) next();
      else if (--running === 0) process.off("exit", exitAtOnce);
    }
  };
}
