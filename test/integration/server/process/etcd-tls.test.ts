// A mirror with `etcds://` and an IP address. It runs in a process of its own, because gRPC reads its authorities only once.
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { constants, createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

const PROGRAM = `
  const { EtcdStore } = require(${JSON.stringify(require.resolve("../../../../src/server/process/mirror/etcd-store"))});
  const { mirrorUrlOf } = require(${JSON.stringify(require.resolve("../../../../src/base/config/index"))});
  new EtcdStore(mirrorUrlOf(process.argv[1])).routes().catch((error) => console.log(error.message)).then(() => process.exit());`;
const REQUEST = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=etcd -addext";

const directory = temporaryDirectory("etcd-tls");
afterAll(() => directory.remove());

test.each([
  ["127.0.0.1", "the login has arrived"],
  ["127.0.0.2", "No connection established"],
])("a login at 127.0.0.1, with a certificate for %s: %s", async (named, outcome) => {
  const [cert, key] = [join(directory.path, "cert.pem"), join(directory.path, "key.pem")];
  const words = [...REQUEST.split(" "), `subjectAltName=IP:${named}`, "-keyout", key, "-out", cert];
  execFileSync("openssl", words, { stdio: "ignore" });
  const server = createSecureServer({ cert: readFileSync(cert), key: readFileSync(key) }, (_, response) => {
    const status = { "grpc-status": "7", "grpc-message": "the login has arrived" };
    response.stream.respond(
      { [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc", ...status },
      { endStream: true },
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `etcds://root:secret@127.0.0.1:${(server.address() as AddressInfo).port}/test`;
  const env = { ...process.env, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: cert };
  const ran = promisify(execFile)(process.execPath, ["-e", PROGRAM, url], { env });
  expect((await ran.finally(() => server.close())).stdout).toContain(outcome);
});
