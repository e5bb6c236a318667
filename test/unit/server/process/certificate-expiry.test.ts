// The warning before a certificate expires.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { Metrics } from "../../../../src/base/observability/index";
import { CertificateExpiry } from "../../../../src/server/process/certificate-expiry";

const CERTIFICATES = join(__dirname, "../../../../../test/support/certificates");
const DAY_MS = 86_400_000;
const END_MS = Date.UTC(2120, 0);
const pem = (...names: string[]): Buffer =>
  Buffer.concat(names.map((name) => readFileSync(join(CERTIFICATES, `${name}.pem`))));

function watching(option: string, contents: Buffer, nowMs: number) {
  const [now, lines] = [{ ms: nowMs, contents }, [] as string[]];
  const logger = pino({ level: "info" }, { write: (line: string) => void lines.push(line) });
  const expiry = new CertificateExpiry(14 * 86_400, { wallMs: () => now.ms }, logger);
  expiry.watch(option, "/etc/node.pem", () => now.contents);
  expiry.stop();
  return { expiry, now, lines };
}

test("the log warns two weeks ahead, then daily, and at once when the certificate has expired", async () => {
  const { expiry, now, lines } = watching("tls-cert", pem("node"), END_MS - 15 * DAY_MS);
  const after = (daysLeft: number): unknown[] => {
    now.ms = END_MS - daysLeft * DAY_MS;
    expiry.warn();
    return [expiry.state, lines.length];
  };
  expect([14.1, 14, 13.5, 13, 0.1, 0].map(after)).toEqual([
    [undefined, 0],
    ["expiring", 1],
    ["expiring", 1],
    ["expiring", 2],
    ["expiring", 3],
    ["expired", 4],
  ]);
  expect(lines.at(-1)).toMatch(/"\/etc\/node.pem".*2120-01-01.*--tls-cert has expired/);
  const metrics = new Metrics();
  expiry.addMetrics(metrics);
  expect(await metrics.text()).toContain(`_expiry_timestamp_seconds{option="tls-cert"} ${END_MS / 1000}`);
});

test.each([
  ["tls-cert", ["node", "expired"], "expired"],
  ["tls-ca", ["expired"], "expired"],
  ["tls-ca", ["authority", "expired"], "expiring"],
])("the file of --%s with %j counts as %s until it is renewed", (option, names, state) => {
  const { expiry, now } = watching(option, pem(...names), Date.UTC(2030, 0));
  expect(expiry.state).toBe(state);
  now.contents = pem("authority");
  expect(expiry.state).toBeUndefined();
});
