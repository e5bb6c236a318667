// Writers that are faster than a move must not keep it from ending.
import { around } from "../hooks";
import { ScriptedCluster } from "./scripted-cluster";
import { STRINGS } from "./shard-keys";

const KEY = STRINGS[1]!;
const VALUE = "v".repeat(4000);
/** With four chunks in flight, the target takes 100 values a second. The writer could send three times as many. */
const CHUNK_MS = 40;

test("a writer that outruns the target is slowed down, and the move ends in its first attempt", async () => {
  const cluster = await ScriptedCluster.start(({ assembled, life }) => {
    const { moves } = assembled.shards;
    around(moves, "answer", async (answer, envelope, body) => {
      const answered = await answer(envelope, body);
      if (envelope.name === "chunk") await new Promise<void>((resume) => life.post(CHUNK_MS, resume));
      return answered;
    });
  });
  const { jobs } = cluster.process(1).cluster;
  const { statistics } = cluster.process(2).assembled.shards.moves;
  const id = await cluster.move(KEY, 3);
  const deadlineMs = cluster.world.agenda.nowMs + 30_000;
  let written = 0;
  while (statistics.releasesTotal === 0 && cluster.world.agenda.nowMs < deadlineMs)
    expect(await cluster.send(2, `SET ${KEY} ${++written}${VALUE}`)).toBe("OK");
  expect(statistics).toMatchObject({ releasesTotal: 1, attemptsTotal: 1 });
  await cluster.ended(id);
  expect(jobs.list()).toMatchObject([{ state: "done" }]);
  expect(await cluster.send(3, `GET ${KEY}`)).toContain(`${written}${VALUE}`);
});
