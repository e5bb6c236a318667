// Events in which the nodes work through much data.
import { BasaltError, SeededRandom } from "../../src/base/primitives/index";
import { asking } from "../servers/index";
import { addBallast, flush } from "./event";
import type { ClusterEvent } from "./event";
import { CALL_MS } from "./stage";
import type { Stage } from "./stage";
import { readThreads } from "./thread-use";

const EXPIRING_KEYS = 1_000_000;
const DOCUMENTS = { count: 20_000, words: 20, vocabulary: 20_000 };
/** RocksDB compacts after six flushes. */
const FLUSHES = 7;
/** The reclaimers use less CPU time for their estimates. */
const COMPRESSING_MS = 30;

export async function mustHave(stage: Stage, metric: string, least = 1): Promise<void> {
  if ((await stage.metric(metric)) < least)
    throw new BasaltError("NO_EVENT", `The event has not happened: ${metric} is below ${least}.`);
}

export const compression: ClusterEvent = {
  title: "the compression of values",
  async prepare(scene) {
    await addBallast(scene);
    // Under load, only the values of the lowest level are compressed.
    for (let round = 0; round < FLUSHES; round++) {
      await asking(scene.stage.entrance.port, (node) => node.ask("INCR", "flushes"));
      await flush(scene.stage);
    }
    // The event ends with a reading of the metrics. That should not be the first one, whose code is cold.
    await scene.stage.metric("basalt_storage_segment_inlined_bytes_total");
  },
  async run({ stage, begin }) {
    const usedMs = (): number => readThreads(stage.cluster.pids, "basalt-reclaim").totalMs;
    let latestMs = usedMs();
    const grewBy = (leastMs: number): boolean => {
      const beforeMs = latestMs;
      latestMs = usedMs();
      return latestMs - beforeMs >= leastMs;
    };
    const beforeMs = latestMs;
    // That takes 30 to 40 s.
    await stage.until("the nodes compress values", () => usedMs() - beforeMs >= COMPRESSING_MS, 100);
    begin();
    const hasEnded = async (): Promise<boolean> => {
      if (grewBy(1)) return false;
      for (const node of stage.cluster.members)
        if ((await stage.metric("basalt_storage_segment_inlined_bytes_total", [node])) === 0) return false;
      return true;
    };
    await stage.until("all nodes have compressed values", hasEnded, 500);
  },
};

export const backup: ClusterEvent = {
  title: "a backup",
  async run({ stage: { rig, address } }) {
    await rig.command("backup", rig.directory(), "--address", address);
  },
};

export const base: ClusterEvent = {
  title: "the archive's base",
  prepare: addBallast,
  async run({ stage }) {
    const { admin, address, rig } = stage;
    const setting = { target: rig.directory(), keepMs: 3_600_000, maxWaitingBytes: 2 ** 30 };
    await admin.call(address, "startArchive", setting, CALL_MS);
    await stage.until(
      "the archive has a window",
      async () => (await admin.call(address, "archiveStatus", {}, CALL_MS)).windows.length > 0,
    );
  },
  async finish({ stage }) {
    await mustHave(stage, "basalt_archive_bases_total");
    await stage.cluster.withAdmin((admin, leader) => admin.call(leader, "stopArchive", {}, 3 * CALL_MS));
  },
};

export const move: ClusterEvent = {
  title: "a move of slots",
  async run({ stage, begin }) {
    const { admin, address } = stage;
    const keys = { slots: (await stage.slotsOf(3)).filter((_, at) => at % 2 === 0), ordered: [] };
    begin();
    const { id } = await admin.call(address, "submitJob", { kind: "move", keys, shard: 2 }, CALL_MS);
    await stage.until("the slots have moved", async () => {
      const job = (await admin.call(address, "listJobs", {}, CALL_MS)).jobs.find((each) => each.id === id)!;
      if (job.state === "failed") throw new BasaltError("JOB_FAILED", `The move has failed: ${job.failure}`);
      return job.state === "done";
    });
  },
};

/** The keys are overdue while nothing deletes them. A common deadline would have to guess how long writing them takes. */
export const expiry: ClusterEvent = {
  title: "a million keys expire",
  async prepare({ stage, scale }) {
    await stage.askAllNodes("DEBUG", "SET-ACTIVE-EXPIRE", "0");
    await stage.fill(scale * EXPIRING_KEYS, (at) => [
      "SET",
      `session:${at}`,
      "sixteen bytes...",
      "PX",
      "500",
    ]);
  },
  async run({ stage, scale }) {
    const expired = async (): Promise<number> =>
      Number((await asking(stage.entrance.port, (node) => node.info("stats"))).get("expired_keys"));
    await stage.askAllNodes("DEBUG", "SET-ACTIVE-EXPIRE", "1");
    await stage.until(
      "the keys are deleted",
      async () => (await expired()) >= Math.floor(scale * EXPIRING_KEYS),
      500,
    );
  },
};

export const index: ClusterEvent = {
  title: "the build of an index",
  async prepare({ stage, scale }) {
    const random = new SeededRandom(1);
    const word = (): string => `w${random.below(1 + random.below(DOCUMENTS.vocabulary)).toString(36)}`;
    const text = (): string => Array.from({ length: DOCUMENTS.words }, word).join(" ");
    await stage.fill(scale * DOCUMENTS.count, (at) => [
      "HSET",
      `book:${at}`,
      "text",
      text(),
      "year",
      String(at % 2000),
    ]);
  },
  run: ({ stage }) =>
    asking(stage.entrance.port, async (node) => {
      await node.ask(..."FT.CREATE books PREFIX 1 book: SCHEMA text TEXT year NUMERIC".split(" "));
      const isBuilt = async (): Promise<boolean> => {
        const info = (await node.ask("FT.INFO", "books")) as readonly unknown[];
        return Number(info[info.indexOf("indexing") + 1]) === 0;
      };
      await stage.until("the index is built", isBuilt, 500);
    }),
  async finish({ stage }) {
    await asking(stage.entrance.port, (node) => node.ask("FT.DROPINDEX", "books"));
  },
};
