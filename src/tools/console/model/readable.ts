// Makes stored values readable: JSON in strings, compressed strings, and the scores of places.
import { isBinary, withoutCutCharacter } from "./values";

export interface Readable {
  readonly value: unknown;
  /** The encodings that were recognised, such as "gzip" and "JSON". */
  readonly forms: readonly string[];
  /** The unpacked value goes on. */
  readonly isCut: boolean;
}

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[^\s"{}[\],:]+|\S/g;
/** Deeper levels are not indented further, so the text stays short. */
const MOST_INDENTS = 20;
/** A place has 26 bits for each of its coordinates. Smaller scores are far more often times in milliseconds. */
const PLACE = { bits: 26, least: 1e13, mostLatitude: 85.05112878 } as const;

/** Unpacks and indents a string, as far as that is possible. */
export async function readable(stored: unknown, mostBytes: number): Promise<Readable> {
  const bytes = isBinary(stored)
    ? Uint8Array.from(atob(stored.base64), (each) => each.charCodeAt(0))
    : undefined;
  const format = bytes && compressionOf(bytes);
  const unpacked = bytes && format && (await unpack(bytes, format, mostBytes));
  const value = unpacked ? withoutCutCharacter({ base64: btoa(unpacked.text) }) : stored;
  const json = typeof value === "string" ? indented(value) : undefined;
  const forms = [unpacked && (format === "gzip" ? format : "zlib"), json && "JSON"].filter(
    (form) => form !== undefined,
  );
  return { value: json ?? value, forms, isCut: unpacked?.isCut === true };
}

function compressionOf([first = 0, second = 0]: Uint8Array): "gzip" | "deflate" | undefined {
  if (first === 0x1f && second === 0x8b) return "gzip";
  return first === 0x78 && (first * 256 + second) % 31 === 0 ? "deflate" : undefined;
}

/** One character for each byte. Undefined if the bytes only begin like this format. */
async function unpack(
  bytes: Uint8Array<ArrayBuffer>,
  format: "gzip" | "deflate",
  mostBytes: number,
): Promise<{ text: string; isCut: boolean } | undefined> {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format)).getReader();
  let text = "";
  try {
    while (text.length <= mostBytes) {
      const { done, value } = await reader.read();
      if (done) return { text, isCut: false };
      for (const byte of value.subarray(0, mostBytes + 1)) text += String.fromCharCode(byte);
    }
    await reader.cancel();
  } catch {
    // The stored value is damaged, or only its beginning was read.
    if (text === "") return undefined;
  }
  return { text: text.slice(0, mostBytes), isCut: true };
}

/** Undefined unless the text is a JSON object or array. Numbers keep all their digits. */
export function indented(text: string): string | undefined {
  try {
    if (!/^\s*[{[]/.test(text) || JSON.parse(text) === undefined) return undefined;
  } catch {
    return undefined;
  }
  let depth = 0;
  const lineBreak = (): string => `\n${"  ".repeat(Math.min(depth, MOST_INDENTS))}`;
  const laidOut = (token: string): string => {
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") depth--;
    if (token === "{" || token === "[" || token === ",") return token + lineBreak();
    return token === "}" || token === "]" ? lineBreak() + token : token === ":" ? ": " : token;
  };
  return text.match(JSON_TOKEN)!.map(laidOut).join("");
}

/** "52.52000° N, 13.40500° E", if the score can be that of GEOADD. */
export function placeOfScore(score: unknown): string | undefined {
  const hash = Number(score);
  if (!Number.isInteger(hash) || hash < PLACE.least || hash >= 4 ** PLACE.bits) return undefined;
  // The bits of the latitude and of the longitude alternate.
  const degrees = (firstBit: number, most: number, sides: string): string => {
    let cell = 0.5;
    for (let bit = 0; bit < PLACE.bits; bit++)
      cell += (Math.floor(hash / 2 ** (2 * bit + firstBit)) % 2) * 2 ** bit;
    const value = (cell / 2 ** PLACE.bits) * 2 * most - most;
    return `${Math.abs(value).toFixed(5)}° ${sides[Number(value < 0)]}`;
  };
  return `${degrees(0, PLACE.mostLatitude, "NS")}, ${degrees(1, 180, "EW")}`;
}
