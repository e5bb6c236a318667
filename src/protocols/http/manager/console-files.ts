// Serves the console's few files, which scripts/build-console has made. They are read and compressed at the first request, and a URL
// only ever selects one of them by name.
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { extname, join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Logger } from "../../../base/observability/index";

interface ConsoleFile {
  readonly type: string;
  readonly tag: string;
  readonly plain: Buffer;
  readonly gzipped: Buffer;
}

const FOLDER = join(__dirname, "..", "..", "..", "..", "console");

const TYPES: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".json": "application/json",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2",
};

/** Nothing comes from another origin, nothing is inline, and no script can turn text into HTML. */
const POLICY = [
  "default-src 'none'",
  ...["script", "style", "img", "font", "connect"].map((kind) => `${kind}-src 'self'`),
  ...["base-uri", "form-action", "frame-ancestors", "trusted-types"].map((rule) => `${rule} 'none'`),
  "require-trusted-types-for 'script'",
].join("; ");

const HEADERS = {
  "content-security-policy": POLICY,
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  // The browser asks each time, so it gets the console of an upgraded node at once.
  "cache-control": "no-cache",
  vary: "accept-encoding",
};

/** The returned function says whether it has answered. `typeViews` become a file, too: they say how to show the values of modules. */
export function consoleFiles(
  logger: Logger,
  typeViews: object,
): (request: IncomingMessage, response: ServerResponse) => boolean {
  let files: ReadonlyMap<string, ConsoleFile> | undefined;
  return ({ url = "", headers }, response) => {
    files ??= readFiles(logger).set(
      "/type-views.json",
      fileOf(".json", Buffer.from(JSON.stringify(typeViews))),
    );
    const [path = ""] = url.split("?", 1);
    const file = files.get(path === "/" ? "/index.html" : path);
    if (file === undefined) return false;
    if (headers["if-none-match"] === file.tag) {
      response.writeHead(304, { ...HEADERS, etag: file.tag }).end();
      return true;
    }
    const takesGzip = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/.test(headers["accept-encoding"] ?? "");
    const body = takesGzip ? file.gzipped : file.plain;
    const own = { etag: file.tag, "content-type": file.type, "content-length": body.length };
    response
      .writeHead(200, { ...HEADERS, ...own, ...(takesGzip && { "content-encoding": "gzip" }) })
      .end(body);
    return true;
  };
}

function readFiles(logger: Logger): Map<string, ConsoleFile> {
  try {
    return new Map(readdirSync(FOLDER).map((name) => [`/${name}`, readFile(name)]));
  } catch (err) {
    logger.error({ err }, "the console's files cannot be read, so this node serves only the API");
    return new Map();
  }
}

function readFile(name: string): ConsoleFile {
  return fileOf(extname(name), readFileSync(join(FOLDER, name)));
}

function fileOf(extension: string, plain: Buffer): ConsoleFile {
  const tag = `W/"${createHash("sha256").update(plain).digest("base64url")}"`;
  return { type: TYPES[extension] ?? "text/plain; charset=utf-8", tag, plain, gzipped: gzipSync(plain) };
}
