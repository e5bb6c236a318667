// A real control plane of Kubernetes on loopback: etcd, the API server, the controllers and the scheduler.
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { eventually, pause } from "../../../support/cluster/deadlines";
import { checker, run } from "../programs";

const SERVER = "https://127.0.0.1:6443";
const START_MS = 120_000;

export class ControlPlane {
  private readonly programs = dirname(checker("kube-apiserver"));
  private readonly token = randomUUID();
  private readonly config: string;

  /** Its ports are fixed, and nothing stops its processes. So it needs namespaces of its own. */
  constructor(private readonly directory: string) {
    this.config = join(directory, "kubeconfig");
  }

  async start(): Promise<void> {
    const { directory, token, config } = this;
    const certificate = `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt`;
    run(directory, ["sh", "-c", certificate]);
    writeFileSync(join(directory, "tokens"), `${token},admin,admin,system:masters\n`);
    const cluster = { server: SERVER, "certificate-authority": "api.crt" };
    const settings = {
      clusters: [{ name: "test", cluster }],
      users: [{ name: "admin", user: { token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
    };
    writeFileSync(config, JSON.stringify({ ...settings, "current-context": "test" }), { mode: 0o600 });
    this.launch("etcd", "--data-dir=etcd");
    this.launch(
      "kube-apiserver",
      "--etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=10.1.0.1 --token-auth-file=tokens",
      "--tls-cert-file=api.crt --tls-private-key-file=api.key --service-cluster-ip-range=10.2.0.0/24",
      "--service-account-issuer=test --service-account-key-file=api.key --service-account-signing-key-file=api.key",
    );
    await eventually(START_MS, "the API server is not ready", () =>
      this.call("GET", "/readyz").catch(() => pause(300)),
    );
    const common = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0";
    // The stand-in sends no heartbeats for its machines.
    this.launch(
      "kube-controller-manager",
      common,
      "--controllers=*,-node-lifecycle-controller --kube-api-qps=200",
    );
    this.launch("kube-scheduler", common);
  }

  /** Resolves with the body. Rejects with an Error that begins with the status. */
  call(method: string, path: string, body?: object): Promise<string> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const json = JSON.stringify(body) ?? "";
    const headers = {
      authorization: `Bearer ${this.token}`,
      "content-type": type,
      "content-length": Buffer.byteLength(json),
    };
    const options = { method, headers, ca: readFileSync(join(this.directory, "api.crt")) };
    return new Promise((resolve, reject) => {
      request(SERVER + path, options, (answer) => {
        const settle = (said: string): void =>
          answer.statusCode! < 300
            ? resolve(said)
            : reject(new Error(`${answer.statusCode} ${path} ${said}`));
        text(answer).then(settle, reject);
      })
        .on("error", reject)
        .end(json);
    });
  }

  async list<Item>(path: string): Promise<Item[]> {
    return (JSON.parse(await this.call("GET", path)) as { items: Item[] }).items;
  }

  /** Runs a line of the shell with kubectl and helm, as an operator does. Resolves with its output. */
  async shell(line: string): Promise<string> {
    const { directory, config, programs } = this;
    const PATH = `${programs}:${dirname(checker("helm"))}:${process.env["PATH"]}`;
    const env = { PATH, HOME: directory, KUBECONFIG: config };
    return (await promisify(execFile)("sh", ["-ec", line], { env, cwd: directory })).stdout;
  }

  private launch(program: string, ...flags: string[]): void {
    const log = openSync(join(this.directory, `${program}.log`), "a");
    const words = flags.join(" ").split(" ");
    spawn(join(this.programs, program), words, { cwd: this.directory, stdio: ["ignore", log, log] });
  }
}
