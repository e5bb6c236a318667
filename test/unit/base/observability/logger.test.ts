// Tests the two forms of a log line: JSON for programs and one readable line for people.
import { createLogger, flushLogger } from "../../../../src/base/observability/index";
import { readableLine } from "../../../../src/base/observability/readable-line";
import { BasaltError } from "../../../../src/base/primitives/index";

function collected(): { lines: string[]; write(line: string): void } {
  const lines: string[] = [];
  return { lines, write: (line) => lines.push(line) };
}

test("a log line is JSON with a named level and an ISO time, and lines below the level are left out", async () => {
  const destination = collected();
  const logger = createLogger("info", destination);
  logger.debug("not written");
  logger.info({ ports: { redis: 6379 } }, "ready");
  logger.child({ group: 1 }).warn("slow");
  expect(destination.lines).toHaveLength(2);
  expect(JSON.parse(destination.lines[0] ?? "")).toEqual({
    level: "info",
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/) as unknown,
    ports: { redis: 6379 },
    msg: "ready",
  });
  expect(JSON.parse(destination.lines[1] ?? "")).toMatchObject({ level: "warn", group: 1, msg: "slow" });
  await flushLogger(logger);
});

test("an error is logged with its code and its stack", () => {
  const destination = collected();
  const error = new BasaltError("DISK", "The disk failed.", { cause: new Error("EIO") });
  createLogger("info", destination).fatal({ err: error }, "cannot go on");
  const line = JSON.parse(destination.lines[0] ?? "") as { err: { code: string; stack: string } };
  expect(line.err.code).toBe("DISK");
  expect(line.err.stack).toContain("logger.test");
  expect(readableLine(destination.lines[0] ?? "")).toMatch(
    /^\d\d:\d\d:\d\d\.\d{3} fatal cannot go on\n {4}.*The disk failed\.\n {4,}at .*logger\.test/,
  );
});

test("the readable form of a log line is one line of text, and text that is no log line stays as it is", () => {
  const time = "2026-01-02T03:04:05.678Z";
  expect(
    readableLine(
      JSON.stringify({ level: "info", time, ports: { redis: 1 }, why: "a b", node: 2, msg: "ready" }),
    ),
  ).toBe('03:04:05.678 info  ready ports={"redis":1} why="a b" node=2\n');
  expect(readableLine("not json\n")).toBe("not json\n");
  expect(readableLine("5\n")).toBe("5\n");
});
