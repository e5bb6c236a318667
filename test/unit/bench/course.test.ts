// Tests how CI decides about the speed of an HTTP API.
import { courseOptions, runCourse } from "../../../bench/autocannon/index";
import { readCommandLine } from "../../../bench/harness/command-line";
import { Report, against } from "../../../bench/harness/index";

const environment = { startedAt: "", commit: "9a3b095", modified: false, command: "", machine: "" };
const names = ["get", "put", "bare"];

beforeEach(() => jest.spyOn(process.stdout, "write").mockReturnValue(true));
afterEach(() => jest.restoreAllMocks());

/** The bare server has a speed of 100, so CI demands 20. `putSpeed` is told how long that load has run. */
async function check(putSpeed: (seconds: number) => number) {
  const seconds: Record<string, number> = { get: 0, put: 0, bare: 0 };
  const run = async (name: string, duration: number) => {
    seconds[name]! += duration;
    return { speed: name === "put" ? putSpeed(seconds["put"]!) : 100 };
  };
  const course = {
    setting: "",
    loads: Object.fromEntries(names.map((title) => [title, { title }])),
    comparisons: [against("get", ["get", "bare"], 0.4), against("put", ["put", "bare"], 0.4)],
    ciLoads: names,
    ciWarmUpSeconds: 1.5,
    start: async () => ({ run }),
  };
  const help = { command: "bench", summary: "", options: courseOptions(names, names) };
  const options = readCommandLine(help, ["--ci", "--repeat", "3", "--seconds", "0.5"])!;
  return { status: await runCourse(course, options, new Report("api", "API", environment)), seconds };
}

test("figures that hold need no second look", async () => {
  expect(await check(() => 20)).toEqual({ status: 0, seconds: { get: 3, put: 3, bare: 3 } });
});

test("a server that is slow for its first ten seconds passes, and only the missed pair runs again", async () => {
  const { status, seconds } = await check((ran) => (ran < 10 ? 15 : 25));
  expect(status).toBe(0);
  expect(seconds["get"]).toBe(3);
});

test("a server that stays below half its floor fails", async () => {
  expect((await check(() => 19)).status).toBe(1);
});
