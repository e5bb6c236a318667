// Opens a Unix socket. Node deletes its file when the server closes. A process that was killed leaves the file behind.
import { once } from "node:events";
import { chmodSync, lstatSync, rmSync } from "node:fs";
import { connect } from "node:net";
import type { Server } from "node:net";
import { dirname } from "node:path";
import { BasaltError, errorText } from "../../base/primitives/index";

const BACKLOG = 511;

/** `mode` is in octal digits. Throws BasaltError LISTEN_FAILED. */
export async function listenOnPath(server: Server, path: string, mode: string): Promise<void> {
  try {
    // Node reports a missing folder as a lack of rights.
    lstatSync(dirname(path));
    await removeStaleSocket(path);
    // Node would take a path of digits for a port.
    await once(
      server.listen({ path: path.includes("/") ? path : `./${path}`, backlog: BACKLOG }),
      "listening",
    );
    chmodSync(path, parseInt(mode, 8));
  } catch (cause) {
    server.close();
    const sentence = `Cannot listen on the Unix socket ${path}: ${errorText(cause)}. Check --unix-socket.`;
    throw new BasaltError("LISTEN_FAILED", sentence, { cause });
  }
}

async function removeStaleSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isSocket()) throw new Error("a file of another kind has that name");
  const probe = connect({ path });
  const failure = await once(probe, "connect").then(
    () => new Error("another process listens there"),
    (error: Error) => error,
  );
  probe.destroy();
  if ((failure as NodeJS.ErrnoException).code !== "ECONNREFUSED") throw failure;
  rmSync(path);
}
