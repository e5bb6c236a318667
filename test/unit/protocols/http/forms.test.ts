// The JSON of the messages and forms that the table of operations declares.
import { withKinds } from "../../../../src/protocols/http/manager/operation-routes";
import { checkerOf } from "../../../../src/protocols/http/server/schemas";
import {
  ID,
  TIME,
  either,
  exactly,
  list,
} from "../../../../src/cluster/control/administration/manager/forms";
import {
  object,
  optional,
  orNull,
  renamed,
  text,
} from "../../../../src/cluster/control/administration/manager/forms";
import { replyForm, requestForm } from "../../../../src/cluster/control/administration/manager/message-forms";
import { Message, field, repeated } from "../../../../src/cluster/control/administration/message";
import { listOperations } from "../../../../src/cluster/control/administration/operations";

test("a reply renames and converts fields, and fills in those that an earlier release lacks", () => {
  const { output } = listOperations().find(({ name }) => name === "getBalancer")!;
  const latestSteps = [0, 1000].map((atMs) => ({ atMs, text: "move" }));
  const obstacles = [{ reason: "full", shards: [2] }];
  expect(replyForm(output).write({ isOn: true, node: 1, obstacles, latestSteps })).toEqual({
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
  const fields = {
    zone: field(1, "string").inJson({ required: { minLength: 1 } }),
    keepMs: field(2, "uint64").inJson({ name: "keep_seconds", as: "seconds" }),
    parts: repeated(3, new Message("Part", { shardId: field(1, "uint32").inJson({ as: "id" }) })),
    count: field(4, "uint32"),
  };
  const { schema, read } = requestForm({ fields });
  const check = checkerOf(withKinds(schema), "body");
  const given = { zone: "a", keep_seconds: 2, parts: [{ shard_id: "7" }] };
  check(given);
  expect(read(given)).toEqual({ zone: "a", keepMs: 2000, parts: [{ shardId: 7 }], count: 0 });
  expect(() => check({})).toThrow("`zone` in the body is missing.");
  for (const wrong of [{ zone: "" }, { count: -1 }, { count: 2 ** 32 }, { keepMs: 1 }])
    expect(() => check({ ...given, ...wrong })).toThrow(`\`${Object.keys(wrong)[0]}\` in the body`);
});

test("a form writes only the fields that it declares", () => {
  const form = object({ shardId: ID, endedMs: renamed("ended_at", orNull(TIME)) });
  const values = [0, null].map((endedMs) => ({ shardId: 2, endedMs, secret: "hidden" }));
  expect(list(form).write(values)).toEqual([
    { shard_id: "2", ended_at: "1970-01-01T00:00:00.000Z" },
    { shard_id: "2", ended_at: null },
  ]);
});

test("a request with a choice is checked, and read by the form that fits", () => {
  const { schema, read } = exactly({ target: optional(either(ID, exactly({ shardName: text() }))) });
  const requests = [{ target: "7" }, { target: { shard_name: "a" } }, {}];
  const check = checkerOf(withKinds(schema), "body");
  for (const request of requests) check(request);
  expect(requests.map(read)).toEqual([{ target: 7 }, { target: { shardName: "a" } }, {}]);
  expect(() => check({ target: 7 })).toThrow("`target` in the body must be one of: string, object.");
});
