// READPOINT read|log|locked group …: asks the leader of groups for their read points (read-points.ts). Only nodes send it, so it is
// not in the command table.
import { answerOf } from "../../../database/kv/index";
import type { Steps } from "../../../database/kv/index";
import type { ContextWith } from "../table/context";
import { local, unlisted } from "../table/rows";
import { READPOINT, encodedNumbers, pointsHere } from "./read-points";
import type { ReadPoint } from "./read-points";

type ReadPointContext = ContextWith<"announce" | "hasLeft" | "sendPart", "placement">;

function* readPoint({ args, connection, reply, server }: ReadPointContext): Steps {
  const groups = Array.from({ length: args.count - 2 }, (_, at) => args.safeInteger(at + 2));
  const sites = server.placement.all.filter(({ group }) => groups.includes(group));
  const time = args.isWord(1, "LOCKED") ? "locked" : args.isWord(1, "LOG") ? "log" : "read";
  const points = yield* answerOf<readonly ReadPoint[]>((done) => pointsHere(connection, sites, time, done));
  reply.array(points.length);
  for (const point of points) {
    const numbers = encodedNumbers(point);
    reply.array(numbers.length);
    for (const number of numbers) reply.integer(number);
  }
}

export const READPOINT_COMMAND = unlisted(local(READPOINT.toLowerCase(), -3, ["skip_monitor"], readPoint));
