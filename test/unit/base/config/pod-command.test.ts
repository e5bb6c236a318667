// The command of a pod in kubernetes.yml. Empty pods found a cluster if all of --cluster are empty, so that must name every pod with data.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";

interface Container {
  readonly command: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string; readonly valueFrom?: object }[];
}

const manifest = readFileSync(join(REPOSITORY, "scripts/deploy/kubernetes.yml"), "utf8");
const { command, env } = parseAllDocuments(manifest)
  .map(
    (document) =>
      document.toJS() as { kind: string; spec: { template: { spec: { containers: [Container] } } } },
  )
  .find(({ kind }) => kind === "StatefulSet")!.spec.template.spec.containers[0];

const directory = temporaryDirectory("pod");
const data = join(directory.path, "data");
beforeAll(() => writeFileSync(join(directory.path, "basalt"), '#!/bin/sh\necho "$@"\n', { mode: 0o755 }));
afterEach(() => rmSync(data, { recursive: true, force: true }));
afterAll(() => directory.remove());

/** `named`: the ids in --cluster, if the pod starts a node. */
function startPod(number: number, nodes: number): { status: number | null; named: string; stderr: string } {
  const { status, stdout, stderr } = spawnSync(command[0]!, command.slice(1), {
    encoding: "utf8",
    env: {
      ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
      PATH: `${directory.path}:${process.env["PATH"]}`,
      POD_NUMBER: String(number),
      NODE_COUNT: String(nodes),
      BASALT_DATA_DIR: data,
    },
  });
  return { status, named: stdout.match(/\d+(?==)/g)?.join() ?? "", stderr };
}

test.each([1, 5])("pod %d of five names all five", (number) => {
  expect(startPod(number, 5)).toEqual({ status: 0, named: "1,2,3,4,5", stderr: "" });
});

test("an empty pod that `kubectl scale` has added does not join, because the others do not name it", () => {
  const advice = /Raise `nodes` from 3.* ConfigMap basalt-size\.\nUntil then, this pod does not join/;
  expect(startPod(4, 3)).toEqual({ status: 2, named: "", stderr: expect.stringMatching(advice) });
});

test("such a pod that has data already starts with a warning", () => {
  mkdirSync(data);
  expect(startPod(4, 3)).toMatchObject({ status: 0, stderr: expect.stringContaining("a second cluster") });
});

test("no pod starts without the number of nodes", () => {
  expect(env.find(({ name }) => name === "NODE_COUNT")!.valueFrom).toEqual({
    configMapKeyRef: { name: "basalt-size", key: "nodes" },
  });
});
