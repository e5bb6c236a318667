// Words in several scripts, and beside odd characters.
import { toUtf8 } from "../../../../src/database/search/index";
import { soundOf } from "../../../../src/database/search/language/text";
import { formatTime, parseTime } from "../../../../src/database/search/language/times";
import {
  isGap,
  piecesOf,
  placedWords,
  slicesOf,
  writtenWords,
} from "../../../../src/database/search/language/tokenizer";
import { RedisNode } from "../../protocols/redis/redis-node";

/** Most are the start of the Universal Declaration of Human Rights. */
const TEXTS: Readonly<Record<string, string>> = {
  chinese: "人人生而自由，在尊严和权利上一律平等。我们用队列，Kafka很快。缓存：Memcached。价格（USD）",
  japanese:
    "すべての人間は、生まれながらにして自由であり、かつ、尊厳と権利とについて平等である。Redisサーバー",
  korean: "모든 인간은 태어날 때부터 자유로우며 그 존엄과 권리에 있어 동등하다. Postgres는 빠르다",
  thai: "เราทุกคนเกิดมาอย่างอิสระ เราทุกคนมีความคิดและความเข้าใจเป็นของเราเอง",
  russian: "«Все люди» рождаются свободными — и равными в своём достоинстве и правах…",
  arabic: "يولد جميع الناس أحرارًا، متساوين في الكرامة؟ \u200fوالحقوق\u200e",
  hindi: "सभी मनुष्यों को गौरव और अधिकारों के मामले में जन्मजात स्वतन्त्रता और समानता प्राप्त है।",
  french:
    "L’homme naît libre\u00a0! ¿Que\u0301? Voilà 100€ de ﬁcelle, İstanbul, Donau\u00addampfer¹ ＦＵＬＬ 🙂smile\u200bnext",
  english: "Green gardens behind old houses",
};

const client = new RedisNode().connect();
for (const [key, text] of Object.entries(TEXTS)) client.call("HSET", key, "t", toUtf8(text));
client.call("HSET", "stray", "t", `caf\xe9 ${toUtf8("ÜBER，mixed")}`);
client.call("FT.CREATE", "english", "SCHEMA", "t", "TEXT");
client.call("FT.CREATE", "chinese", "LANGUAGE", "chinese", "SCHEMA", "t", "TEXT");

function find(index: string, query: string, dialect = 2): unknown {
  return client.call("FT.SEARCH", index, toUtf8(query), "NOCONTENT", "DIALECT", dialect);
}

describe.each(["english", "chinese"])("an index in %s", (index) => {
  test.each([
    [
      "chinese",
      "kafka memcached usd 队列 一律平等 队列* *列 kaf* 用队列kaf* 缓存，价格 价格\u3000缓存 w'人人*平等' %队列%",
    ],
    ["japanese", "人間 すべて サーバー redis Redisサーバー ｻｰﾊﾞｰ"],
    ["korean", "인간은 인간* postgres"],
    ["thai", "อิสระ ความคิด"],
    ["russian", "все ЛЮДИ правах свобод*"],
    ["arabic", "الكرامة أحرارًا والحقوق"],
    ["hindi", "है गौरव"],
    ["french", "homme l’homme libre qué voilà 100 100€ ficelle istanbul donaudampfer full 🙂 smile next"],
    ["stray", "über mixed"],
  ])("finds the words of the text in %s", (key, queries) => {
    for (const query of queries.split(" ")) expect([query, find(index, query)]).toEqual([query, [1, key]]);
  });

  test.each(["列队", "自由人", "队列价格"])("does not find %s", (query) =>
    expect(find(index, query)).toEqual([0]),
  );
});

describe("spellings", () => {
  /** The queries that find the text in a field. */
  function finding(text: string, schema: string, queries: readonly string[]): string[] {
    const own = new RedisNode().connect();
    own.call("FT.CREATE", "i", ...toUtf8(schema).split(" "));
    own.call("FT.SYNUPDATE", "i", "g", toUtf8("Fuß"), "foot");
    own.call("HSET", "k", "t", toUtf8(text));
    return queries.filter(
      (query) => String(own.call("FT.SEARCH", "i", toUtf8(query), "NOCONTENT", "DIALECT", 2)) === "1,k",
    );
  }

  test.each([
    ["ΟΔΟΣΤΡΩΜΑ", "SCHEMA t TEXT", "ΟΔΟΣ* οδος* *ΔΟΣ* w'ΟΔΟΣ*'"],
    ["ΚΟΣΜΟΣ", "LANGUAGE greek SCHEMA t TEXT", "ΚΟΣ* *Σ κοσμοσ κοσμος κοσμου"],
    ["ΚΟΣΜΟΣ", "SCHEMA t TAG", "@t:{ΚΟΣ*} @t:{κοσμος} @t:{*Σ}"],
    ["İzmir,Straße,cafe\u0301", "SCHEMA t TAG", "@t:{izmir} @t:{İZMİR} @t:{STRASSE} @t:{café}"],
    ["ılık kitapları", "LANGUAGE turkish SCHEMA t TEXT", "Ilık ILIK ILI* kitap kitaplarımız"],
    ["Straße FUSS", "SCHEMA t TEXT", "STRASSE STRAẞE strass* foot"],
    ["eins DASS zwei", "STOPWORDS 1 daß SCHEMA t TEXT", '"eins\u3000zwei"'],
  ])("%s with %s is found by %s", (text, schema, queries) =>
    expect(finding(text, schema, queries.split(" "))).toEqual(queries.split(" ")),
  );

  test("punctuation ends a word in a script without spaces, but a line does not", () => {
    const found = ["中国", "人民", '"中国。人民"', '"中国 人民"', "中国。人*", "日报"];
    expect(finding("中国。人民日\n报", "SCHEMA t TEXT", ["国人", '"国人"', "国人*", ...found])).toEqual(
      found,
    );
  });

  test.each([
    ["ΚΟΣ", "ΚΟΣΜΟΣ Κος"],
    ["STRASS", "Strasse Straße"],
    ["stras", "Strasse Straße"],
    ["Straß", "Strasse Straße"],
    ["I", "izle İzmir ılık"],
    ["izm", "İzmir"],
    ["ILIK", "ılık"],
  ])("FT.SUGGET completes %s", (start, texts) => {
    for (const text of "ΚΟΣΜΟΣ Κος Straße Strasse Strand İzmir izle ılık".split(" "))
      client.call("FT.SUGADD", "s", toUtf8(text), 1);
    expect((client.call("FT.SUGGET", "s", toUtf8(start)) as string[]).sort()).toEqual(
      toUtf8(texts).split(" "),
    );
  });

  test("a hyphen means not, as the manual says", () => {
    const queries = ["covid-19", '"covid 19"', "covid\\-19"];
    expect(finding("covid-19", "SCHEMA t TEXT", queries)).toEqual(['"covid 19"']);
    expect(finding("covid\\-19", "SCHEMA t TEXT", queries)).toEqual(["covid\\-19"]);
    expect(finding("covid-19", "SCHEMA t TAG", ["@t:{covid\\-19}"])).toHaveLength(1);
  });
});

test("a mark in a text of several scripts surrounds its word", () => {
  expect(client.call("FT.SEARCH", "english", "memcached", "HIGHLIGHT")).toEqual([
    1,
    "chinese",
    ["t", toUtf8(TEXTS["chinese"]!.replace("Memcached", "<b>Memcached</b>"))],
  ]);
});

test("synonyms may be words of several characters", () => {
  client.call("FT.SYNUPDATE", "chinese", "g", "SKIPINITIALSCAN", toUtf8("队列"), toUtf8("排队"));
  expect(find("chinese", "排队")).toEqual([1, "chinese"]);
});

test.each(["garden", "green houses", "houses green", "gard*", "*arde*", "%gardns%"])(
  "dialect 1 ignores the single quotes around %s",
  (words) => expect(find("english", `(@t:'${words}')`, 1)).toEqual([1, "english"]),
);

test("single quotes make a phrase from dialect 2 on", () => {
  expect(["'old houses'", "'houses old'"].map((query) => find("english", query))).toEqual([
    [1, "english"],
    [0],
  ]);
});

test("no character hides the Latin words beside it, unless it is a letter, a digit or a mark", () => {
  const joins = /[\p{L}\p{Nd}\p{Nl}\p{M}\p{Cf}\p{Co}\p{Cn}\p{Cs}_\\]/u;
  const hiding: string[] = [];
  for (let code = 0; code < 0x20000; code++) {
    const character = String.fromCodePoint(code);
    if (joins.test(character)) continue;
    const words = piecesOf(toUtf8(`one${character}two`))
      .flat()
      .map(({ word }) => word);
    if (words[0] !== "one" || words.at(-1) !== "two") hiding.push(code.toString(16));
  }
  expect(hiding).toEqual([]);
});

test("the places of words are those of their bytes, also among stray ones", () => {
  const text = `\xff${toUtf8("é—队")}\xe4\xb8 x`;
  expect(Array.from(placedWords(text), ({ start, end }) => text.slice(start, end))).toEqual([
    `\xff${toUtf8("é")}`,
    toUtf8("队"),
    "\xe4\xb8",
    "x",
  ]);
});

test.each(["chinese", "russian", "thai", "english"])(
  "the slices of a long text in %s have the same words",
  (key) => {
    const text = toUtf8(`${TEXTS[key]!}\\ a `.repeat(5000));
    const slices = [...slicesOf(text)];
    expect(slices.length).toBeGreaterThan(1);
    const wordsIn = (part: string): string[] => writtenWords(part).filter((written) => !isGap(written));
    expect(slices.flatMap(wordsIn).join()).toBe(wordsIn(text).join());
  },
);

// The texts are those of `date -u -d @1672585445`, a Sunday that belongs to the last week of 2022.
test.each([
  ["%a %A %b %B %h", "Sun Sunday Jan January Jan"],
  ["%c", "Sun Jan  1 15:04:05 2023"],
  ["%C %y %D %x %X", "20 23 01/01/23 01/01/23 15:04:05"],
  ["%e|%-d|%_m|%j|%^b", " 1|1| 1|001|JAN"],
  ["%G %g %V %U %W %u %w", "2022 22 52 01 00 7 0"],
  ["%I %l %k %p %P %r %R", "03  3 15 PM pm 03:04:05 PM 15:04"],
  ["%s %z %% %Ey%n%t", "1672585445 +0000 % 23\n\t"],
])("timefmt knows %s", (pattern, text) => expect(formatTime(1_672_585_445, pattern)).toBe(text));

test.each([
  ["Sunday, 1 jan 2023 3:04:05 PM", "%a, %d %B %Y %r", 1_672_585_445],
  ["2023-01-01T16:04:05+01:00", "%FT%T%z", 1_672_585_445],
  ["23 002", "%y %j", 1_672_617_600],
  ["2023-13-01", "%F", null],
  ["soon", "%Y", null],
])("parsetime reads %s", (text, pattern, seconds) => expect(parseTime(text, pattern)).toBe(seconds));

test("words keep the sounds that released indexes have stored", () => {
  expect(["ramacher", "birbacher", "smith"].map(soundOf)).toEqual(["RMXR", "PRPXR", "SM0"]);
});
