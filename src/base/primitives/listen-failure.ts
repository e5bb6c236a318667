// Explains in one sentence why a port could not be opened. All socket layers use the same words.
import { BasaltError } from "./errors";

/** A LISTEN_FAILED error that says what to do. `code` is the system's error code, `reason` its description. */
export function listenFailure(
  host: string,
  port: number,
  code: string | undefined,
  reason: string,
  cause?: unknown,
): BasaltError {
  const sentence =
    code === "EADDRINUSE"
      ? "another process listens there; stop it or choose another port"
      : `${reason}; choose another address`;
  return new BasaltError("LISTEN_FAILED", `Cannot listen on ${host}:${port}: ${sentence}.`, { cause });
}
