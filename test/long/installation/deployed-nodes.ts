// Reads the files of scripts/deploy/, and returns the command line and the variables that each of them gives a node.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { REPOSITORY } from "../../support/processes/basalt-process";

export const DEPLOY = join(REPOSITORY, "scripts", "deploy");

export interface DeployedNode {
  /** The program comes first. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The paths at which the platform provides the secrets. */
  readonly secrets: readonly string[];
  /** The name or address by which the others reach it. */
  readonly host: string;
  /** Addresses that the platform polls. */
  readonly probes: readonly { readonly port: number; readonly path: string }[];
}

interface ComposeFile {
  readonly services: Record<
    string,
    { command: string[]; environment: Record<string, string>; secrets: string[] }
  >;
  readonly configs: { readonly prometheus: { readonly content: string } };
}

export function deployFile(name: string): string {
  return readFileSync(join(DEPLOY, name), "utf8");
}

function joinedLines(name: string): string {
  return deployFile(name).replaceAll("\\\n", " ");
}

export function systemdNode(): DeployedNode {
  const unit = joinedLines("basalt.service")
    .replaceAll("%S", "/var/lib")
    .replaceAll("%d", "/run/credentials");
  return {
    words: /^ExecStart=(.*)$/m.exec(unit)![1]!.split(/ +/),
    environment: {},
    secrets: [...unit.matchAll(/^LoadCredential=(.*):/gm)].map(([, name]) => `/run/credentials/${name}`),
    host: "10.0.0.1",
    probes: [],
  };
}

/** The image alone. `words` replace its CMD. */
export function imageNode(words?: readonly string[]): DeployedNode {
  const file = joinedLines("Dockerfile");
  const instruction = (name: string): string => new RegExp(`^${name} (.*)$`, "m").exec(file)![1]!;
  const [, port, path = ""] = /127\.0\.0\.1:(\d+)([\w/]+)/.exec(instruction("HEALTHCHECK"))!;
  const list = (name: string): string[] => JSON.parse(instruction(name)) as string[];
  const variables = instruction("ENV").split(" ");
  return {
    words: [...list("ENTRYPOINT"), ...(words ?? list("CMD"))],
    environment: Object.fromEntries(variables.map((pair) => pair.split("=") as [string, string])),
    secrets: [],
    host: "container",
    probes: [{ port: Number(port), path }],
  };
}

export function composeFile(): ComposeFile {
  return parse(deployFile("compose.yml"), { merge: true }) as ComposeFile;
}

export function composeNodes(): DeployedNode[] {
  const { services, configs } = composeFile();
  const targets = [...configs.prometheus.content.matchAll(/"([\w-]+):(\d+)"/g)];
  return targets.map(([, host = "", port]) => {
    const { command, environment, secrets } = services[host]!;
    const image = imageNode(command);
    return {
      words: image.words,
      environment: { ...image.environment, ...environment },
      secrets: secrets.map((name) => `/run/secrets/${name}`),
      host,
      probes: [...image.probes, { port: Number(port), path: "/metrics" }],
    };
  });
}
