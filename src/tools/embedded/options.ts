// Turns a program's options into the texts that flags would have. The node checks their names and values.
import type { StartOptions } from "./entry";
import { failure } from "./messages";
import type { OptionTexts } from "./messages";

export interface Settings {
  readonly options: OptionTexts;
  /** Without the directory. */
  readonly defaults: OptionTexts;
  readonly log: (line: string) => void;
}

const CLOSED_PORTS = ["admin", "kv", "router", "manager", "routerMetrics", "managerMetrics"];

export function settingsOf(given: StartOptions): Settings {
  const { log, ...values } = given;
  if (log !== undefined && typeof log !== "function") throw failure("BAD_OPTION", "log must be a function.");
  const defined = Object.entries(values).filter(([, value]) => value !== undefined);
  const defaults = {
    ...Object.fromEntries(CLOSED_PORTS.map((name) => [`${name}Port`, "off"])),
    redisPort: "0",
    dynamodbPort: defined.some(([key]) => key.endsWith("Port")) ? "off" : "0",
    // The usual default is half of the machine, which only two servers could have.
    memory: "256MiB",
    rehearse: "no",
    logLevel: log === undefined ? "silent" : "info",
  };
  return {
    options: Object.fromEntries(defined.map(([key, value]) => [key, textOf(key, value)])),
    defaults,
    log: log ?? ((line) => process.stderr.write(`${line}\n`)),
  };
}

export function checkIsObject(given: unknown): void {
  if (typeof given !== "object" || given === null || Array.isArray(given))
    throw failure("BAD_OPTION", 'The options must be an object, such as { dataDir: "data" }.');
}

function textOf(key: string, value: unknown): string {
  if (typeof value === "string" || typeof value === "number") return String(value);
  // Otherwise `dataDir: false` would name a folder, and `requirepass: false` would set a password.
  if (typeof value === "boolean" && !/^(dataDir|requirepass|unixSocket)$|Secret$/.test(key))
    return value ? "yes" : "no";
  throw failure("BAD_OPTION", `Invalid value for ${key}: expected a string or a number.`);
}
