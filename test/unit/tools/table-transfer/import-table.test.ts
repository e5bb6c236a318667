// The retries of `basalt import --table`, against a client whose replies are scripted.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import timers from "node:timers/promises";
import { BasaltError } from "../../../../src/base/primitives/index";
import { copyTable } from "../../../../src/tools/table-transfer/copy-table";
import { Refusal } from "../../../../src/tools/table-transfer/dynamodb-port";
import type { DynamoDbPort } from "../../../../src/tools/table-transfer/dynamodb-port";
import { importTable } from "../../../../src/tools/table-transfer/import-table";
import { ProgressLine } from "../../../../src/tools/terminal/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

const directory = temporaryDirectory("import-retries");
const path = join(directory.path, "items.json");
const ITEMS = 30;
const Table = {
  AttributeDefinitions: [{ AttributeName: "id", AttributeType: "N" }],
  KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
};

interface Request {
  readonly Item?: { readonly id: { readonly N: string } };
  readonly RequestItems?: { readonly things: readonly { readonly PutRequest: Request }[] };
}

/** An error to throw instead of running the call, or a reply to send instead. */
type Script = (action: string, tries: number) => Error | object | undefined;

async function run(script: Script, key?: string) {
  const stored = new Set<string>();
  const calls: Record<string, number> = {};
  let text = "";
  const call = (target: string, request: Request): Promise<object> => {
    const action = target.split(".")[1]!;
    calls[action] = (calls[action] ?? 0) + 1;
    const scripted = script(action, calls[action]);
    if (scripted instanceof Error) return Promise.reject(scripted);
    const puts = request.RequestItems?.things.map(({ PutRequest }) => PutRequest) ?? [request];
    if (scripted === undefined) for (const { Item } of puts) if (Item !== undefined) stored.add(Item.id.N);
    return Promise.resolve(scripted ?? { Table, UnprocessedItems: {} });
  };
  const target = { client: { call } as DynamoDbPort, table: "things", key, connections: 1 };
  const print = (more: string): void => {
    text += more;
  };
  const outcome = await importTable(path, target, { print, isTerminal: false }).catch(
    (error: Error) => error.message,
  );
  return { outcome, stored: stored.size, calls, text };
}

beforeEach(() => void jest.spyOn(timers, "setTimeout").mockResolvedValue(undefined));
afterEach(() => void jest.restoreAllMocks());

beforeAll(() => {
  const lines = Array.from({ length: ITEMS }, (_, at) => `{"Item":{"id":{"N":"${at}"}}}\n`);
  writeFileSync(path, lines.join(""));
});

afterAll(() => directory.remove());

test.each(["ServiceUnavailable", "ThrottlingException", "OutcomeUnknownException", "InternalServerError"])(
  "a batch is sent again after %s",
  async (type) => {
    const result = await run((_, tries) => (tries <= 3 ? new Refusal(type, "later") : undefined));
    expect(result).toMatchObject({ outcome: true, stored: ITEMS, calls: { BatchWriteItem: 5 } });
  },
);

test("unprocessed items are stored", async () => {
  const result = await run((action, tries) =>
    action === "BatchWriteItem" && tries === 1 ? { UnprocessedItems: { things: [] } } : undefined,
  );
  expect(result).toMatchObject({ outcome: true, stored: ITEMS });
});

test("a lost connection is retried once the server has answered, and not before", async () => {
  const lost = new BasaltError("UNREACHABLE", "no answer");
  const later = await run((action, tries) => (action === "BatchWriteItem" && tries < 3 ? lost : undefined));
  expect(later).toMatchObject({ outcome: true, stored: ITEMS });
  expect(await run(() => lost)).toMatchObject({ outcome: "no answer", calls: { DescribeTable: 1 } });
});

test("a server that stays unavailable ends the import, which says how far it has come", async () => {
  const result = await run((action, tries) =>
    action === "BatchWriteItem" && tries > 1 ? new Refusal("ServiceUnavailable", "no leader") : undefined,
  );
  expect(result).toMatchObject({ outcome: "no leader", stored: 25, calls: { BatchWriteItem: 51 } });
  expect(result.text).toContain("Imported 25 of 30 items");
});

test("a refusal that will not pass is not retried", async () => {
  const result = await run((action) =>
    action === "BatchWriteItem" ? new Refusal("AccessDeniedException", "denied") : undefined,
  );
  expect(result).toMatchObject({ outcome: "denied", calls: { BatchWriteItem: 1 } });
});

test("the creation of the table is retried, also if an earlier try has created it", async () => {
  const types = ["ServiceUnavailable", "OutcomeUnknownException", "ResourceInUseException"];
  const result = await run((action, tries) => {
    if (action === "DescribeTable" && tries === 1) return new Refusal("ResourceNotFoundException", "absent");
    return action === "CreateTable" ? new Refusal(types[tries - 1]!, "refused") : undefined;
  }, "id:N");
  expect(result).toMatchObject({ outcome: true, stored: ITEMS, calls: { CreateTable: 3 } });
});

test("a table that another import has just created with another key gets no items", async () => {
  const other = { ...Table, AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }] };
  const result = await run((action, tries) => {
    if (action === "CreateTable") return new Refusal("ResourceInUseException", "exists");
    return tries === 1 ? new Refusal("ResourceNotFoundException", "absent") : { Table: other };
  }, "id:N");
  expect(result).toMatchObject({ outcome: expect.stringContaining("has the key id:S") as string, stored: 0 });
});

test("a restore fills its table if a try with an unknown outcome has created it", async () => {
  const reply = { Table, Items: [{ id: { N: "1" } }], TimeToLiveDescription: {}, UnprocessedItems: {} };
  const failingFirst = (...types: string[]) => {
    const call = (): Promise<object> =>
      types.length > 0 ? Promise.reject(new Refusal(types.shift()!, "refused")) : Promise.resolve(reply);
    return { client: { call } as DynamoDbPort, table: "things", key: undefined, connections: 1 };
  };
  const target = failingFirst(
    "ResourceNotFoundException",
    "OutcomeUnknownException",
    "ResourceInUseException",
  );
  const print = jest.fn();
  await copyTable(failingFirst(), target, false, new ProgressLine({ print, isTerminal: false }));
  expect(print).toHaveBeenCalledWith(expect.stringContaining("1 items are back"));
});
