import { JsonError, parsePath, selectInText } from "../../../../src/database/json/index";

const SHOP = JSON.stringify({
  limit: 10,
  books: [
    { title: "Tea", price: 8, tags: ["a", "b"] },
    { title: "teapots", price: 12.5, isbn: null },
    { title: "Cups", price: 10, tags: ["b"] },
  ],
  "odd name": { "it's": 1, title: "inner" },
  numbers: [0, 1, 2, 3, 4, 5],
});

const selected = (path: string, text = SHOP): string => selectInText(text, parsePath(path)).join(" ");

test.each([
  ["$.limit", "10"],
  [".limit", "10"],
  ["books[1].price", "12.5"],
  [`$['odd name']["it's"]`, "1"],
  ["$['odd name']['it\\'s']", "1"],
  ["$.books[-1].title", '"Cups"'],
  ["$.books[3]", ""],
  ["$.limit.more", ""],
  ["$.books[*].tags.*", '"a" "b" "b"'],
  ["$..title", '"Tea" "teapots" "Cups" "inner"'],
  ["$.books[0]['price','title']", '8 "Tea"'],
  ["$.numbers[4,0,-1]", "4 0 5"],
  ["$.numbers[1:3]", "1 2"],
  ["$.numbers[-2:]", "4 5"],
  ["$.numbers[::2]", "0 2 4"],
  ["$.books[?(@.price < 10)].price", "8"],
  ["$.books[?(@.price == 10.0)].price", "10"],
  ["$.books[?(@.price >= $.limit)].price", "12.5 10"],
  ["$.books[?(@.isbn)].price", "12.5"],
  ["$.books[?(!@.isbn)].price", "8 10"],
  ["$.books[?(@.isbn != null)].price", "8 10"],
  ["$.books[?(@.title > 'D' && (@.price > 9 || @.none))].price", "12.5"],
  ['$.books[?(@.title =~ "(?i)^tea")].price', "8 12.5"],
  ["$.books[?(@.tags[?(@ == 'a')])].price", "8"],
  ["$.books[?(@.title < 5)]", ""],
  ["$.books[?(@.isbn <= null)].price", "12.5"],
])("%s matches %s", (path, expected) => {
  expect(selected(path)).toBe(expected);
});

test("integers beyond a double's precision are compared exactly", () => {
  expect(selected("$[?(@ > 9007199254740992)]", "[9007199254740992,9007199254740993]")).toBe(
    "9007199254740993",
  );
});

test.each([
  "$.",
  "$[",
  "$[1",
  "$['a",
  "$[?(@.a ==)]",
  "$[?(@.a]",
  "$..",
  "$[1:2:3:4]",
  '$[?(@ == ["a)]',
  '$.books[?(@.title =~ "(")]',
])("%s is refused", (path) => {
  expect(() => selected(path)).toThrow(JsonError);
});

test("the length and the nesting of a path, and its matches, are limited", () => {
  expect(() => parsePath(`$${".a".repeat(9000)}`)).toThrow(JsonError);
  expect(() => parsePath(`$[?${"(".repeat(40)}@${")".repeat(40)}]`)).toThrow(JsonError);
  const hundredTimes = `[${Array<number>(101).fill(0).join()}]`;
  expect(() => selected(`$${hundredTimes.repeat(3)}`, "[[[1]]]")).toThrow(/1000000/);
});

test("the memory of matches is limited, with that of their parents, but a filter frees its own", () => {
  const often = (times: number): string => `[${Array<number>(times).fill(0).join()}]`;
  const text = `${"[".repeat(100)}"${"x".repeat(4000)}"${"]".repeat(100)}`;
  expect(() => selected(`$${often(2000)}${"[0]".repeat(99)}`, text)).toThrow(/matches .* 512 MiB/);
  expect(selectInText(text, parsePath(`$${often(500)}[?(@${often(300)})]`))).toHaveLength(500);
});

test("a regular expression does not backtrack", () => {
  expect(selected('$[?(@ =~ "^(a+)+$")]', `["${"a".repeat(200)}b"]`)).toBe("");
});
