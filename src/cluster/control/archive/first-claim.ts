// `archive start` makes a place this cluster's, and finds out what its store can do.
import { readWindow, withoutConditions, writeWindow } from "../../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow } from "../../../storage/archive-files/index";
import { BasaltError } from "../../../base/primitives/index";

/** No reader needs this file. */
export const PROBE = "probe";
const PROBE_CONTENT = Buffer.from("Basalt tests the store with this file.");
const MAX_TRIES = 3;
const WRONG_VERSION = '"00000000000000000000000000000000"';

/** Writes `empty` unless the place has a window. Resolves with warnings. Rejects with a BasaltError. */
export async function claimPlace(files: ArchiveFiles, empty: ArchiveWindow): Promise<readonly string[]> {
  const check = ({ cluster }: ArchiveWindow): void => {
    if (cluster === empty.cluster) return;
    throw new BasaltError(
      "ARCHIVE_FOREIGN",
      `${files.target} has the archive of another cluster. Choose another folder or prefix.`,
    );
  };
  // Each write is read back, because another cluster may have been faster.
  for (let tries = 0; ; tries++) {
    const { window, version, problem } = await readWindow(files);
    if (window !== undefined) check(window);
    if (problem === undefined) break;
    if (tries === MAX_TRIES || (window === undefined && version !== undefined)) throw problem;
    await writeWindow(files, window ?? empty, version);
  }
  return warningsOf(files);
}

async function warningsOf(files: ArchiveFiles): Promise<readonly string[]> {
  await files.write(PROBE, [PROBE_CONTENT], PROBE_CONTENT.length);
  // A server may refuse a condition that holds. Then the store drops it, and takes the wrong version, too.
  await files.replace(PROBE, PROBE_CONTENT, (await files.readVersioned(PROBE))?.version);
  const taken = await Promise.all(
    [undefined, WRONG_VERSION].map((version) => files.replace(PROBE, PROBE_CONTENT, version)),
  );
  const ignored = ["If-None-Match", "If-Match"].filter((_, at) => taken[at]);
  const conditions = ignored.length === 0 ? [] : [withoutConditions(ignored)];
  const deletion = await files.delete(PROBE).then(
    () => [],
    (error: unknown) => {
      if (!(error instanceof BasaltError)) throw error;
      return [`${error.message} Old files will stay, and health will be degraded.`];
    },
  );
  return [...new Set([...conditions, ...files.warnings, ...deletion])];
}
