// Copies the data of a live Redis server: it sends them to its replicas as a dump file.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/index";
import { checkDump, keptIn, loadDump, piecesOf } from "./dump-reading";
import { KeyLoader } from "./key-loader";
import type { LoaderOptions } from "./key-loader";
import { LoadReport } from "./load-report";
import { ProgressLine, size } from "./progress-line";
import type { Output } from "./progress-line";
import type { RedisAddress } from "./redis-address";
import { ReplicationLink } from "./replication-link";
import { SpillQueue } from "./spill-queue";

const POLL_MS = 20;

/** `basalt import redis://…` without --follow: copies all data once. Returns whether Basalt has stored all of them. */
export async function importLive(
  source: RedisAddress,
  options: Omit<LoaderOptions, "refused">,
  output: Output,
): Promise<boolean> {
  const progress = new ProgressLine(output);
  const report = new LoadReport(progress);
  const [queue, kept] = [new SpillQueue(), new SpillQueue()];
  const loader = await KeyLoader.open({ ...options, refused: (refusal) => report.refuse(refusal) });
  let link: ReplicationLink | undefined;
  try {
    link = await ReplicationLink.open(source, options.certificates, queue, undefined);
    if (!(await receiveDump(link, queue, progress, () => false))) {
      const reason = link.lostBecause ?? "unknown";
      throw new BasaltError(
        "UNREACHABLE",
        `Redis has ended the connection too early: ${reason}. Start again.`,
      );
    }
    link.close();
    const dump = await checkDump(keptIn(kept, piecesOf(queue)), progress);
    await loadDump(piecesOf(kept), dump, { loader, report, progress });
    report.finish(loader.stored);
    return report.refusals === 0;
  } finally {
    link?.close();
    loader.close();
    queue.clear();
    kept.clear();
  }
}

/** Waits until the whole dump is in the queue. Returns false if the link is lost first, or if the wait is cancelled. */
export async function receiveDump(
  link: ReplicationLink,
  queue: SpillQueue,
  progress: ProgressLine,
  isCancelled: () => boolean,
): Promise<boolean> {
  progress.postpone();
  while (link.isReceivingFile) {
    if (link.lostBecause !== undefined || isCancelled()) return false;
    progress.show(undefined, () => `Receiving the data: ${size(queue.bytes)}`);
    await sleep(POLL_MS);
  }
  return true;
}
