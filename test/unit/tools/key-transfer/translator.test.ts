// Tests what becomes of the commands of a source. Above all, each time to live is deferred, in the forms that all versions send.
// test/long/moving/current-sources.test.ts compares the effects of the longer translations with those in Redis 8.
import {
  deferred,
  deferredField,
  realField,
} from "../../../../src/tools/key-transfer/changes/deferred-expiry";
import { markerText, checkpointIn } from "../../../../src/tools/key-transfer/changes/marker";
import { CopyOutdated, Translator } from "../../../../src/tools/key-transfer/changes/translator";
import { DatabaseMap } from "../../../../src/tools/key-transfer/database-map";
import { RdbInput, elementPages } from "../../../../src/formats/rdb/index";
import { currentValues } from "../../formats/rdb/redis-values";

const NOW = 1_000_000;
const AT_5000 = String(2 ** 52 + 5000);
const IN_5000 = String(2 ** 52 + NOW + 5000);
const FIELD_AT_5000 = String(2 ** 45 + 5000);

function newTranslator(isSharded = false, warn: (sentence: string) => void = () => undefined): Translator {
  return new Translator({ databases: new DatabaseMap(new Map([[20, 1]])), isSharded, warn });
}

function translated(sent: string, translator = newTranslator()): string {
  const words = sent.split(" ");
  const { commands } = translator.translate({ name: words[0]!.toUpperCase(), words, database: 0 }, NOW);
  return commands.map((command) => command.join(" ")).join("; ");
}

test.each([
  ["PEXPIREAT k 5000", `PEXPIREAT k ${AT_5000}`],
  ["expireat k 5 GT", `PEXPIREAT k ${AT_5000} GT`],
  ["PEXPIRE k 5000", `PEXPIREAT k ${IN_5000}`],
  ["EXPIRE k 5", `PEXPIREAT k ${IN_5000}`],
  ["SETEX k 5 v", `SET k v PXAT ${IN_5000}`],
  ["PSETEX k 5000 v", `SET k v PXAT ${IN_5000}`],
  ["SET k v PXAT 5000", `SET k v PXAT ${AT_5000}`],
  ["SET k v NX ex 5 GET", `SET k v NX PXAT ${IN_5000} GET`],
  ["SET k PXAT", "SET k PXAT"],
  ["SET PX EX KEEPTTL", "SET PX EX KEEPTTL"],
  ["GETEX k EXAT 5", `GETEX k PXAT ${AT_5000}`],
  ["GETEX k PERSIST", "GETEX k PERSIST"],
  ["RESTORE k 5000 v REPLACE ABSTTL", `RESTORE k ${AT_5000} v REPLACE ABSTTL`],
  ["RESTORE k 5000 v", `RESTORE k ${IN_5000} v ABSTTL`],
  ["RESTORE k 0 v REPLACE", "RESTORE k 0 v REPLACE"],
  ["RESTORE-ASKING k 5000 v", `RESTORE k ${IN_5000} v ABSTTL`],
  ["set k v ifne ex ex 5", `set k v PXAT ${IN_5000}`],
  ["msetex 2 a ex b px xx PXAT 5000", `msetex 2 a ex b px xx PXAT ${AT_5000}`],
  ["HPEXPIREAT h 5000 gt fields 2 a b", `HPEXPIREAT h ${FIELD_AT_5000} gt FIELDS 2 a b`],
  ["hexpireat h fields 1 fields 5", `HPEXPIREAT h ${FIELD_AT_5000} FIELDS 1 fields`],
  ["hsetex h fields 1 ex 4 PXAT 5000", `HSETEX h PXAT ${FIELD_AT_5000} FIELDS 1 ex 4`],
  ["HSETEX h KEEPTTL FIELDS 1 a 4", "HSETEX h KEEPTTL FIELDS 1 a 4"],
  ["delex k", "DEL k"],
  ["MOVE k 20", "MOVE k 1; DEL k"],
  ["COPY db 20 DB 20 REPLACE", "COPY db 20 DB 1 REPLACE"],
  ["SWAPDB 20 1", "DEL basalt:import; SWAPDB 1 -1"],
  ["xadd x keepref minid = 1-1 limit 5 7-0 maxlen 2", "XADD x MINID 1-1 7-0 maxlen 2"],
  ["xdelex x ids 2 1-1 5", "XDEL x 1-1 5-0"],
  ["FUNCTION LOAD code", "FUNCTION LOAD REPLACE code"],
  ["INCR k", "INCR k"],
  ["FLUSHALL", "FLUSHALL"],
])("%s becomes %s", (sent, applied) => {
  expect(translated(sent)).toBe(applied);
});

test("a key without a time to live keeps none, and the latest time is still below 2^53", () => {
  expect(deferred(0)).toBe(0);
  expect(deferred(Number.MAX_SAFE_INTEGER)).toBe(2 ** 53 - 1);
});

test("no time of a field comes back as an early one", () => {
  for (const ms of [0, 1, 2 ** 44 - 1, 2 ** 44, 2 ** 45, 2 ** 46 - 1])
    expect(realField(deferredField(ms))).toBe(ms);
  expect(realField(deferredField(2 ** 45 + 1))).toBe(2 ** 45 - 1);
});

test.each(currentValues().values.filter(({ kind }) => kind === "hash"))(
  "RESTORE of $name defers the times",
  (value) => {
    const translator = newTranslator();
    const words = ["RESTORE", "k", "0", Buffer.from(value.payload, "hex").toString("latin1")];
    const { commands } = translator.translate({ name: "RESTORE", words, database: 0 }, NOW);
    const payload = Buffer.from(commands[0]![3]!, "latin1");
    const [page] = elementPages(new RdbInput(payload, 1), payload[0]!);
    expect(page!.expiries).toEqual(
      value.strings.filter((_, at) => at % 3 === 2).map((ms) => deferredField(Number(ms))),
    );
    expect(page!.strings).toEqual(value.strings.filter((_, at) => at % 3 !== 2));
    expect(translator.defersFields).toBe(true);
  },
);

test("the ids of producers are left out with one warning, and a duplicate adds nothing", () => {
  const warnings: string[] = [];
  const translator = newTranslator(false, (sentence) => warnings.push(sentence));
  expect(translated("xadd x idmp p q 5-0 a b", translator)).toBe("XADD x 5-0 a b");
  expect(translated("xadd x idmpauto p * a b", translator)).toBe("");
  expect(translated("xcfgset x idmp-duration 10", translator)).toBe("");
  expect(warnings).toEqual([expect.stringMatching(/IDMP.*XCFGSET/)]);
});

test.each(["FLUSHALL", "FLUSHDB", "RESTORE-ASKING k 0 v", "TRIMSLOTS RANGES 1 0 5"])(
  "%s on one of several masters outdates the copy",
  (sent) => {
    expect(() => translated(sent, newTranslator(true))).toThrow(CopyOutdated);
  },
);

test.each(["abc 5 0", "abc 5 3 2", "abc 5 3 2 unchecked fields", "abc 5 0,def 70 0 fields #12ab"])(
  "the marker `%s` is read as written",
  (text) => {
    expect(markerText(checkpointIn(text)!)).toBe(text);
  },
);

test("the changes of filters are refused, because their earlier items are missing", () => {
  expect(() => translated("bf.add seen item")).toThrow(/a filter or sketch of another server/);
  expect(translated("json.set k $ 1")).toBe("json.set k $ 1");
});

test.each(["JSON.CLEAR k $", "JSON.DEL k $.a[?(@>1)]"])(
  "%s may have another effect, so it warns once",
  (sent) => {
    const warnings: string[] = [];
    const translator = newTranslator(false, (sentence) => warnings.push(sentence));
    translated('JSON.SET k $ "[?"', translator);
    expect(warnings).toEqual([]);
    expect([translated(sent, translator), translated(sent, translator)]).toEqual([sent, sent]);
    expect(warnings).toEqual([expect.stringContaining("--check")]);
  },
);
