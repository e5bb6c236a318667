// The files in scripts/deploy name every port that a node opens by default.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as config from "../../../../src/base/config/index";
import { REPOSITORY } from "../../../support/processes/basalt-process";

const { dynamodbPort, kvPort, managerPort, routerPort } = config.DEFAULT_API_PORTS;
const FOR_CLIENTS = [6379, dynamodbPort, kvPort, routerPort, managerPort];
const ALL = [6379, 7379, config.DEFAULT_METRICS_PORT, ...Object.values(config.DEFAULT_API_PORTS)];

function portsIn(file: string, form: RegExp): number[] {
  const text = readFileSync(join(REPOSITORY, "scripts", "deploy", file), "utf8");
  return [...text.matchAll(form)].map(([, port]) => Number(port));
}

test("the image and the pods declare all ports", () => {
  expect(portsIn("Dockerfile", /(?<=^EXPOSE.*) (\d+)/gm)).toEqual(expect.arrayContaining(ALL));
  expect(portsIn("kubernetes.yml", /containerPort: (\d+)/g)).toEqual(expect.arrayContaining(ALL));
});

test.each(FOR_CLIENTS)("clients reach port %d through the service, and on each node of Compose", (port) => {
  expect(portsIn("kubernetes.yml", / port: (\d+)/g)).toContain(port);
  expect(portsIn("compose.yml", /"127\.0\.0\.1:\d+:(\d+)"/g).filter((each) => each === port)).toHaveLength(3);
});
