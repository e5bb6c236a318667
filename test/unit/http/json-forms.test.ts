// The JSON of messages that the table of operations declares.
import { replyForm, requestForm } from "../../../src/adapters/http/manager/json-forms";
import { checkerOf } from "../../../src/adapters/http/server/schemas";
import { Message, field, repeated } from "../../../src/cluster/administration/message";
import { listOperations } from "../../../src/cluster/index";

test("a reply renames and converts fields, and fills in those that an earlier release lacks", () => {
  const { fields } = listOperations().find(({ name }) => name === "getBalancer")!.output;
  const latestSteps = [0, 1000].map((atMs) => ({ atMs, text: "move" }));
  const obstacles = [{ reason: "full", shards: [2] }];
  expect(replyForm(fields).convert({ isOn: true, node: 1, obstacles, latestSteps })).toEqual({
    enabled: true,
    node: "1",
    has_job: false,
    changing_shards: [],
    waiting_for: [{ reason: "full", shards: ["2"] }],
    latest_steps: ["01", "00"].map((second) => ({ time: `1970-01-01T00:00:${second}.000Z`, text: "move" })),
    leader_zone: null,
    leaders: [],
  });
});

test("a request is checked and converted, and its absent fields are empty", () => {
  const { schema, convert } = requestForm({
    zone: field(1, "string").inJson({ required: { minLength: 1 } }),
    keepMs: field(2, "uint64").inJson({ name: "keep_seconds", as: "seconds" }),
    parts: repeated(3, new Message("Part", { shardId: field(1, "uint32").inJson({ as: "id" }) })),
    count: field(4, "uint32"),
  });
  const check = checkerOf(schema, "body");
  const given = { zone: "a", keep_seconds: 2, parts: [{ shard_id: "7" }] };
  check(given);
  expect(convert(given)).toEqual({ zone: "a", keepMs: 2000, parts: [{ shardId: 7 }], count: 0 });
  expect(() => check({})).toThrow("`zone` in the body is missing.");
  for (const wrong of [{ zone: "" }, { count: -1 }, { count: 2 ** 32 }, { keepMs: 1 }])
    expect(() => check({ ...given, ...wrong })).toThrow(`\`${Object.keys(wrong)[0]}\` in the body`);
});
