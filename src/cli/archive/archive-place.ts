// The archive that a command line names.
import { resolve } from "node:path";
import type { ArchivePlace } from "../../storage/archive-files/index";
import type { ValuesOf, archiveOptions } from "../../base/config/index";

/** Paths become absolute, because the nodes have other working directories. */
export function placeOf(
  target: string,
  { s3Endpoint = "", keyFile }: Pick<ValuesOf<typeof archiveOptions>, "s3Endpoint" | "keyFile">,
): ArchivePlace {
  return {
    target: /^\w+:/.test(target) ? target.replace(/\/+$/, "") : resolve(target),
    endpoint: s3Endpoint,
    keyFile: keyFile === undefined ? "" : resolve(keyFile),
  };
}
