// Certificates expire, and tools such as certbot replace their files while the node runs. This reads the files once a minute, those of authorities too.
// New connections then use the new certificate. Connections that exist keep theirs.
import { isDeepStrictEqual } from "node:util";
import { errorText } from "../../base/primitives/index";
import type { OwnCertificate } from "../../base/config/index";
import type { Logger } from "../../base/observability/index";

const POLL_MS = 60_000;
const AGAIN_MS = 1000;

type Renewed = Pick<OwnCertificate, "whenRenewed">;

/**
 * Returns the certificate that `read` returns. If the files change, the same object gets the new contents, and listeners of
 * `whenRenewed` are called. If the new files cannot work, the old ones stay in use, and the log says why.
 */
export function renewed<T extends object>(read: () => T, logger: Logger, lookMs = POLL_MS): T & Renewed {
  const listeners: (() => void)[] = [];
  const files = { ...read(), whenRenewed: (listener: () => void) => void listeners.push(listener) };
  const renew = (failed: (error: unknown) => void): void => {
    try {
      const found = read();
      if (isSame(found, files)) return;
      Object.assign(files, found);
      for (const listener of listeners) listener();
      logger.info("the certificate was renewed");
    } catch (error) {
      failed(error);
    }
  };
  const warn = (error: unknown): void =>
    logger.warn(
      { problem: errorText(error) },
      "the renewed certificate cannot be used; the old one stays in use",
    );
  // A tool may be replacing the files at this moment, so only a second failure is reported.
  const tryAgain = (): void => void setTimeout(() => renew(warn), Math.min(AGAIN_MS, lookMs)).unref();
  setInterval(() => renew(tryAgain), lookMs).unref();
  return files;
}

function isSame(found: object, current: object): boolean {
  return Object.entries(found).every(([name, value]) => isDeepStrictEqual(value, Reflect.get(current, name)));
}
