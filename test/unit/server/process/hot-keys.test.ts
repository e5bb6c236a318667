// The sample from which hot keys are estimated.
import { ALL_COMMANDS, CommandTable, ParsedCommand } from "../../../../src/protocols/redis/index";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { KeyCounter } from "../../../../src/server/process/activity/hot-key-watch";

const table = new CommandTable(ALL_COMMANDS);

test("a key at a fixed place of each pipeline gets its share, although few commands are looked at", () => {
  const random = new SeededRandom(1);
  const counter = new KeyCounter(() => random.next32() / 2 ** 32);
  const [hot, ...others] = Array.from(
    { length: 64 },
    (_, at) => new ParsedCommand(table, ["GET", `key:${at}`]),
  );
  const rounds = 5000;
  for (let round = 0; round < rounds; round++) {
    for (const [at, other] of [hot!, ...others].entries()) {
      const { command, args } = at % 8 === 0 ? hot! : other;
      counter.ran(command!, args, 0);
    }
  }
  const [first] = counter.top(1);
  expect(first).toMatchObject({ key: "key:0", writes: 0 });
  expect(first!.reads / (8 * rounds)).toBeCloseTo(1, 0.7);
  expect(counter.total / (64 * rounds)).toBeCloseTo(1, 1);
});
