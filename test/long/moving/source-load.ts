// A load of all types, with expiring keys and fields, and with the commands that only one of the servers has. Many commands have
// another effect if they run twice or never, and many times are shorter than the lag of an import.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../../src/base/primitives/index";
import { isError, render } from "../../compat/typed-client";
import { masterOf } from "./sources";
import type { Maker, SourceServer } from "./sources";

const TAGS = 40;
const SHORT_MS = 200;
/** Commands meet keys in all states, so these errors are expected. */
const EXPECTED = /BUSYGROUP|no such key/;

/** All keys have the hash tag. */
export function roundOf(maker: Maker | "basalt", random: SeededRandom, tag: string): string[][] {
  const n = (below: number): number => random.below(below);
  const ms = (): number => (random.chance(0.5) ? 1 + n(SHORT_MS) : 3_600_000 + n(1000));
  const id = (): string => `1-${1 + n(40)}`;
  const mode = (): string => random.pick(["KEEPREF", "DELREF", "ACKED"]);
  // If one of two fields has just expired, Valkey 9.1 logs a new time for both. Its own replay then revives that field.
  const fields = (): string =>
    maker === "valkey-9" ? `1 ${random.pick(["f", "g"])}${n(6)}` : `2 f${n(6)} g${n(3)}`;
  const shared = [
    "INCR @counter",
    `APPEND @text ${n(10)}`,
    `SET @session${n(5)} ${n(3)} PX ${ms()}`,
    `PEXPIRE @session${n(5)} ${ms()} ${random.pick(["GT", "LT", "XX"])}`,
    `SET @session${n(5)} ${n(3)} IFEQ ${n(3)} KEEPTTL`,
    `MSETEX 2 @pair${n(3)} a @pair${3 + n(3)} b PX ${ms()}`,
    `SETBIT @bits${n(3)} ${n(200)} ${n(2)}`,
    `PFADD @visitors ${n(100_000)}`,
    "PFCOUNT @visitors",
    `RPUSH @list ${n(1000)} ${n(1000)}`,
    "LMOVE @list @other LEFT RIGHT",
    `SADD @set ${n(1000)} m${n(1000)}`,
    "SPOP @set",
    `ZINCRBY @zset${n(2)} 0.1 m${n(20)}`,
    `GEOADD @places ${n(90)}.5 ${n(60)}.5 p${n(50)}`,
    `HINCRBY @small f${n(6)} 1`,
    `HINCRBYFLOAT @small g${n(3)} 0.5`,
    `HPEXPIRE @small ${ms()} ${random.pick(["NX", "XX", "GT", "LT"])} FIELDS ${fields()}`,
    `HPERSIST @small FIELDS 1 f${n(12)}`,
    `HSETEX @large PX ${ms()} FIELDS 10 ${Array.from({ length: 10 }, () => `f${n(1500)} ${"v".repeat(1 + n(100))}`).join(" ")}`,
    `HGETEX @large PX ${ms()} FIELDS 1 f${n(1500)}`,
    `HGETDEL @large FIELDS 1 f${n(1500)}`,
    `HSETEX @fleeting PX ${ms()} FIELDS 1 f${n(2)} x`,
    random.pick(["COPY @small @copy REPLACE", "RENAME @fleeting @renamed", `DEL @other`]),
    "XGROUP CREATE @stream a 0 MKSTREAM",
    "XGROUP CREATE @stream b 0 MKSTREAM",
    "XADD @stream 1-* n 1",
    `XREADGROUP GROUP ${random.pick(["a", "b"])} c${n(2)} COUNT 2 STREAMS @stream >`,
    `XACK @stream ${random.pick(["a", "b"])} ${id()} ${id()} ${id()} ${id()}`,
    "XADD @log MAXLEN ~ 10 LIMIT 500 * n 1",
  ];
  const ofRedis = [
    `SET @session${n(5)} ${n(3)} IFNE ${n(3)} KEEPTTL`,
    `DELEX @session${n(5)} IFEQ ${n(3)}`,
    `INCREX @limited UBOUND 1000 PX ${ms()}`,
    `BITOP ${random.pick(["DIFF", "DIFF1", "ANDOR", "ONE"])} @bits${2 + n(4)} @bits${n(3)} @bits${n(3)} @text`,
    `${random.pick(["ZUNIONSTORE", "ZINTERSTORE"])} @counted${n(3)} 2 @zset0 @zset1 WEIGHTS 2 3 AGGREGATE COUNT`,
    `XADD @produced IDMP producer ${n(30)} * n 1`,
    random.pick([
      `XACKDEL @stream a ${mode()} IDS 2 ${id()} ${id()}`,
      `XDELEX @stream ${mode()} IDS 2 ${id()} ${id()}`,
      `XNACK @stream b ${random.pick(["SILENT", "FAIL", "FATAL"])} IDS 2 ${id()} ${id()}${random.pick(["", " FORCE", " RETRYCOUNT 7"])}`,
      `XTRIM @stream ${random.pick([`MAXLEN ${5 + n(20)}`, `MINID 1-${n(20)}`])} ${mode()}`,
      `XADD @stream ${mode()} MAXLEN ${5 + n(20)} 1-* n 2`,
    ]),
  ];
  const own = maker === "redis-8" ? ofRedis : maker === "valkey-9" ? [`DELIFEQ @session${n(5)} ${n(3)}`] : [];
  const lines = [...shared, ...own];
  const script = [
    "EVAL",
    "redis.call('INCR', KEYS[1]) return redis.call('RPUSH', KEYS[2], 'x')",
    "2",
    "@counter",
    "@list",
  ];
  return [["MULTI"], script, ["INCR", "@counter"], ["EXEC"], ...lines.map((line) => line.split(" "))].map(
    (words) => words.map((word) => word.replace(/^@/, `{${tag}}:`)),
  );
}

export class SourceLoad {
  private readonly random = new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 31));
  private running: Promise<void> | undefined;
  private isStopping = false;
  commands = 0;

  /** A test may replace one of the masters while the load is stopped. */
  constructor(
    private readonly maker: Maker,
    private readonly masters: readonly SourceServer[],
  ) {}

  async write(rounds: number): Promise<void> {
    const { maker, masters, random } = this;
    for (let round = 0; round < rounds; round++) {
      const tag = `t${random.below(TAGS)}`;
      const commands = roundOf(maker, random, tag);
      const replies = await masters[masterOf(tag, masters.length)]!.client.pipeline(commands);
      const at = replies.findIndex((reply) => isError(reply) && !EXPECTED.test(render(reply)));
      if (at >= 0) throw new Error(`${commands[at]!.join(" ")}: ${render(replies[at]!)}`);
      this.commands += commands.length;
    }
  }

  start(): void {
    this.isStopping = false;
    this.running = (async () => {
      for (; !this.isStopping; await sleep(10)) await this.write(1);
    })();
  }

  /** Resolves when the short times have passed, too. */
  async stop(): Promise<void> {
    this.isStopping = true;
    await this.running;
    await sleep(2 * SHORT_MS);
  }
}
