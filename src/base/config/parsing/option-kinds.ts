// The kinds of values that options take, such as ports, sizes and words. A kind parses text, which may come from any
// source, and formats a value for the help.
//
// For invalid text, a kind describes the valid values. The description completes the message "Invalid value `text`
// for --name: expected …".

/** The parsed value, or a description of the values that are valid. */
export type Parsed<T> = { readonly value: T } | { readonly expected: string };

/** A port number, or "off" to keep the port closed. With 0, the system chooses a free port. */
export type PortSetting = number | "off";

export interface OptionKind<T> {
  /** The value's name in the help: `PORT`, `DIR`, `always|never`. */
  readonly placeholder: string;
  /** Whether the file may give a TOML number instead of a string. */
  readonly takesNumber?: boolean | undefined;
  /** All valid values, if they are few. A shell offers them. */
  readonly words?: readonly string[];
  /** Errors and the process list must not show the value. */
  readonly isSecret?: boolean;
  parse(text: string): Parsed<T>;
  /** The text that parses back to `value`. */
  show(value: T): string;
}

const MAX_PORT = 65_535;
/** "host:port"; an IPv6 address stands in brackets. */
const ADDRESS = /^([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.%]+\]):[1-9][0-9]{0,4}$/;

/** A TCP port to open: 0 to 65535, or `off`. */
export const portKind: OptionKind<PortSetting> = {
  placeholder: "PORT",
  takesNumber: true,
  parse(text) {
    if (text === "off") return { value: "off" };
    const port = decimal(text);
    if (port !== undefined && port <= MAX_PORT) return { value: port };
    return { expected: "a number from 1 to 65535, 0 for any free port, or off" };
  },
  show: String,
};

/** A text that is its own value. */
export function checkedTextKind(
  placeholder: string,
  isValid: (text: string) => boolean,
  expected: string,
): OptionKind<string> {
  return { placeholder, parse: (text) => (isValid(text) ? { value: text } : { expected }), show: String };
}

/** A password would show in the process list and in CONFIG, so the URL must have none. */
export const httpUrlKind = checkedTextKind(
  "URL",
  (text) => /^https?:\/\/[^@]+$/.test(text) && URL.canParse(text),
  "a URL without a password, such as http://localhost:4318",
);

/** The origins of web pages, divided by commas. They are kept as browsers send them. */
export const originsKind: OptionKind<readonly string[]> = {
  placeholder: "ORIGIN,…",
  parse(text) {
    const given = text === "" ? [] : text.split(",").map((each) => each.trim());
    return given.every((each) => /^https?:\/\/[^/?#@*]+\/?$/i.test(each) && URL.canParse(each))
      ? { value: given.map((each) => new URL(each).origin) }
      : {
          expected: "origins without a path or a wildcard, such as https://app.example,http://localhost:3000",
        };
  },
  show: (origins) => origins.join(),
};

/** Any text of at least one character. */
export function textKind(placeholder: string): OptionKind<string> {
  return checkedTextKind(placeholder, (text) => text.length > 0, "at least one character");
}

export const fileKind = textKind("FILE");

/** Any text, including an empty one. */
export const passwordKind = { ...checkedTextKind("PASSWORD", () => true, "any text"), isSecret: true };

/** A text that gRPC can send as metadata. Spaces at its ends would get lost. */
export const secretKind = {
  ...checkedTextKind(
    "TEXT",
    (text) => /^([!-~]([ -~]*[!-~])?)?$/.test(text),
    "printable ASCII characters, without spaces at the ends",
  ),
  isSecret: true,
};

/** A host name or an IP address, without port or brackets. */
export const hostKind = checkedTextKind("HOST", isHost, "a host name or an IP address, without a port");

function isHost(text: string): boolean {
  if (/^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_])?$/.test(text)) return true;
  return /^[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*(%[A-Za-z0-9]+)?$/.test(text) && text.split(":").length > 2;
}

/** The name of a zone. Without one, the text is empty. */
export const zoneKind = checkedTextKind(
  "NAME",
  (text) => /^[\w.:/-]{0,64}$/.test(text),
  "up to 64 letters, digits and characters of _.:/-",
);

/** A host and a port. */
export const addressKind = checkedTextKind(
  "HOST:PORT",
  (text) => ADDRESS.test(text),
  "a host and a port, such as host1:7379",
);

/** The members of a cluster, as `1=host:7379,2=host:7379`: node ids and their addresses. */
export const membersKind: OptionKind<ReadonlyMap<number, string>> = {
  placeholder: "ID=HOST:PORT,…",
  parse(text) {
    const members = new Map<number, string>();
    for (const part of text.split(",")) {
      const [id, address = ""] = part.split("=", 2);
      const node = decimal(id!);
      if (node === undefined || node === 0 || members.has(node) || !ADDRESS.test(address)) {
        return { expected: "node ids and addresses, such as 1=host1:7379,2=host2:7379,3=host3:7379" };
      }
      members.set(node, address);
    }
    return { value: members };
  },
  show: (members) => [...members].map(([id, address]) => `${id}=${address}`).join(","),
};

/** Names, divided by commas. */
export const namesKind: OptionKind<readonly string[]> = {
  placeholder: "NAME,…",
  parse(text) {
    if (text === "none") return { value: [] };
    const names = text.split(",");
    return names.every((name) => /^[!-~]+$/.test(name))
      ? { value: names }
      : { expected: "names without spaces, divided by commas, or none" };
  },
  show: (names) => names.join() || "none",
};

/** The kernel would cut a longer path. */
export const socketPathKind = checkedTextKind(
  "PATH",
  (text) => /^[^\0\s]+$/.test(text) && Buffer.byteLength(text) <= 107,
  "a path of at most 107 bytes, without spaces",
);

/** The rights of a file, as chmod takes them. */
export const fileModeKind = {
  ...checkedTextKind("OCTAL", (text) => /^0?[0-7]{3}$/.test(text), "three octal digits, such as 770"),
  takesNumber: true,
};

/** A whole number from `minimum` to `maximum`. */
export function integerKind(minimum: number, maximum: number, placeholder = "N"): OptionKind<number> {
  return {
    placeholder,
    takesNumber: true,
    parse(text) {
      const value = decimal(text);
      if (value !== undefined && value >= minimum && value <= maximum) return { value };
      return { expected: `a whole number from ${minimum} to ${maximum}` };
    },
    show: String,
  };
}

const BYTE_UNITS: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["b", 1],
  ["kb", 1e3],
  ["mb", 1e6],
  ["gb", 1e9],
  ["tb", 1e12],
  ["kib", 2 ** 10],
  ["mib", 2 ** 20],
  ["gib", 2 ** 30],
  ["tib", 2 ** 40],
]);

/** A size in bytes, with an optional unit in upper or lower case: `64MiB` is 2^26 bytes, `64MB` is 64,000,000. */
export function bytesKind(minimum: number, maximum: number): OptionKind<number> {
  return {
    placeholder: "BYTES",
    takesNumber: true,
    parse(text) {
      const match = /^([0-9]+(?:\.[0-9]+)?) ?([A-Za-z]*)$/.exec(text);
      const unit = match === null ? undefined : BYTE_UNITS.get((match[2] ?? "").toLowerCase());
      if (match === null || unit === undefined) {
        return { expected: "a number of bytes, or a size with a unit such as 64MB or 64MiB" };
      }
      const value = Number(match[1]) * unit;
      if (!Number.isSafeInteger(value)) return { expected: "a whole number of bytes" };
      if (value < minimum || value > maximum) {
        return { expected: `a size from ${showBytes(minimum)} to ${showBytes(maximum)}` };
      }
      return { value };
    },
    show: showBytes,
  };
}

const SECONDS_OF_UNITS: ReadonlyMap<string, number> = new Map([
  ["d", 86_400],
  ["h", 3600],
  ["m", 60],
  ["s", 1],
]);

/** A time in seconds, with an optional unit: `90`, `90s`, `30m`, `12h`, `7d`. */
export function secondsKind(minimum: number, maximum: number): OptionKind<number> {
  const show = (seconds: number): string => {
    const [unit, size] = [...SECONDS_OF_UNITS].find(([, each]) => seconds % each === 0)!;
    return `${seconds / size}${unit}`;
  };
  return {
    placeholder: "TIME",
    takesNumber: true,
    parse(text) {
      const [, digits, unit] = /^([0-9]+) ?([smhd]?)$/.exec(text.toLowerCase()) ?? [];
      const value = Number(digits) * (SECONDS_OF_UNITS.get(unit ?? "") ?? 1);
      if (value >= minimum && value <= maximum) return { value };
      return { expected: `a time from ${show(minimum)} to ${show(maximum)}, such as 90s, 30m or 12h` };
    },
    show,
  };
}

const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ...["true", "on", "1"].map((word) => [word, "yes"] as const),
  ...["false", "off", "0"].map((word) => [word, "no"] as const),
]);

/** One of a few words, in upper or lower case. `true` and `on` stand for `yes`, `false` and `off` for `no`. */
export function wordKind<const Words extends readonly string[]>(...words: Words): OptionKind<Words[number]> {
  return {
    placeholder: words.join("|"),
    words,
    parse(text) {
      const lower = text.toLowerCase();
      const word = words.find(
        (candidate) => candidate.toLowerCase() === lower || candidate === SYNONYMS.get(lower),
      );
      if (word !== undefined) return { value: word };
      return { expected: `${words.slice(0, -1).join(", ")} or ${words.at(-1)}` };
    },
    show: (value) => value,
  };
}

export const yesNoKind = wordKind("yes", "no");

/** Formats a size with the largest binary unit that divides it: 2^26 is `64MiB`. */
function showBytes(value: number): string {
  for (const unit of ["TiB", "GiB", "MiB", "KiB"]) {
    const size = BYTE_UNITS.get(unit.toLowerCase()) ?? 1;
    if (value >= size && value % size === 0) return `${value / size}${unit}`;
  }
  return String(value);
}

/**
 * Parses a number of decimal digits. undefined if `text` has other characters, or if a JavaScript
 * number would round the value.
 */
function decimal(text: string): number | undefined {
  if (!/^[0-9]+$/.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** A value of another kind, or `auto`. */
export function orAuto<T>(kind: OptionKind<T>): OptionKind<T | "auto"> {
  return {
    placeholder: `${kind.placeholder}|auto`,
    takesNumber: kind.takesNumber,
    parse(text) {
      const parsed = text.toLowerCase() === "auto" ? { value: "auto" as const } : kind.parse(text);
      return "value" in parsed ? parsed : { expected: `${parsed.expected}, or auto` };
    },
    show: (value) => (value === "auto" ? "auto" : kind.show(value)),
  };
}
