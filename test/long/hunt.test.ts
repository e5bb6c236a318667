// An hour of CPU time with fresh seeds in all worlds. BASALT_HUNT_MINUTES sets the time on two cores.
import { reportLine } from "../../scripts/test-reporter/report-line";
import { commandOf, hunt } from "../sim/hunt/hunt";
import { WORLDS } from "../sim/hunt/worlds";

const MINUTES = Number(process.env["BASALT_HUNT_MINUTES"] ?? 30);

test(
  "fresh seeds pass",
  async () => {
    const endMs = performance.now() + MINUTES * 60_000;
    const isOver = (): boolean => performance.now() >= endMs;
    const tallies = await hunt({ worlds: WORLDS, workers: 2, shrinks: true, isOver, report: console.log });
    for (const { world, passed, cpuMs, failures } of tallies) {
      reportLine(`${world.name}: ${passed} seeds passed in ${(cpuMs / 60_000).toFixed(0)} min of CPU time`);
      for (const { job, reason } of failures) reportLine(`${commandOf(job)}: ${reason}`);
    }
    expect(tallies.flatMap(({ failures }) => failures)).toEqual([]);
    expect(tallies.filter(({ passed }) => passed === 0)).toEqual([]);
  },
  (MINUTES + 10) * 60_000,
);
