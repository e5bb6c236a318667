// HRANDFIELD returns random fields. With a count they are different, and with a negative count they may repeat.
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { DataContext } from "../../table/data-context";
import { contentOf } from "../collections/named-elements";
import { ElementLottery, eachOfRandomElements } from "../collections/random-elements";
import { pairsRefusal, randomCountOf } from "../collections/random-count";
import { ELEMENTS_A_TURN, Pace } from "../pace";
import { countedHash } from "./hash-access";

export function* hrandfield(context: DataContext): Steps {
  const { args, connection, reply } = context;
  if (args.count === 2) {
    const hash = yield* countedHash(context, (to) => to.null());
    if (hash !== undefined)
      reply.bulk(yield* new ElementLottery(hash.reader, hash, connection.random).draw());
    return;
  }
  const count = randomCountOf(args);
  if (typeof count === "string") return reply.error(count);
  const error = pairsRefusal(args, "WITHVALUES");
  if (error !== undefined) return reply.error(error);
  const withValues = args.count > 3;
  const hash = yield* countedHash(context, (to) => to.array(0));
  if (hash === undefined) return;

  const { reader } = hash;
  const { length } = hash.header;
  const fields = count < 0 ? -count : Math.min(count, length);
  if (fields > ELEMENTS_A_TURN) yield "long";
  const isFlat = reply.protocol === 2;
  reply.array(withValues && isFlat ? 2 * fields : fields);
  const write = (field: ByteString, value: ByteString): void => {
    if (withValues && !isFlat) reply.array(2);
    reply.bulk(field);
    if (withValues) reply.bulk(value);
  };
  if (count >= 0) return yield* eachOfRandomElements(reader, hash, fields, connection.random, write);
  const lottery = new ElementLottery(reader, hash, connection.random);
  const pace = new Pace();
  for (let i = 1; i <= fields; i++) {
    const field = yield* lottery.draw();
    const value = withValues ? yield* loaded(() => contentOf(reader, hash, field)) : "";
    write(field, value ?? "");
    if (pace.isSpentByItem(field.length + (value?.length ?? 0))) yield "pause";
  }
}
