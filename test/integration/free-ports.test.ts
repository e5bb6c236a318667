import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { freePorts } from "../support/processes/free-ports";

test("two processes never get the same port, although neither has opened its ports yet", async () => {
  const source = JSON.stringify(require.resolve("../support/processes/free-ports"));
  const program = `require(${source}).freePorts(500).then((ports) => console.log(ports.join())); process.stdin.resume();`;
  const other = spawn(process.execPath, ["-e", program], { stdio: ["pipe", "pipe", "inherit"] });
  const [line] = (await once(createInterface(other.stdout), "line")) as [string];
  const ports = [...line.split(",").map(Number), ...(await freePorts(500))];
  other.stdin.end();
  expect(await once(other, "exit")).toEqual([0, null]);
  expect(new Set(ports).size).toBe(1000);
});
