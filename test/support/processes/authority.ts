// An authority for the certificates of a test, made by `openssl`.
import { execFileSync } from "node:child_process";

const KEY = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";

/** Writes NAME.pem, which is valid for ten days, and NAME.key. */
type Issue = (name: string, subject: string, alternativeNames?: string) => void;

/** Writes ca.pem, which is valid for a hundred days. */
export function makeAuthority(folder: string): Issue {
  const run = (script: string): void =>
    void execFileSync("sh", ["-c", script], { cwd: folder, stdio: "pipe" });
  run(`openssl req -x509 ${KEY} -days 100 -subj /CN=authority -keyout ca.key -out ca.pem`);
  return (name, subject, alternativeNames = "DNS:localhost") =>
    run(`openssl req ${KEY} -utf8 -subj '${subject}' -addext 'subjectAltName=${alternativeNames}' -keyout ${name}.key |
      openssl x509 -req -CA ca.pem -CAkey ca.key -copy_extensions copy -days 10 -out ${name}.pem`);
}
