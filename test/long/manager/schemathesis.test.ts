// Schemathesis sends valid and invalid requests to every call of both HTTP APIs. No reply may be a 5xx, or differ from its description.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { eventually } from "../../support/cluster/deadlines";
import { ManagerClient } from "../../integration/protocols/http/manager/manager-client";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { checker } from "../installation/programs";

const CHECKS =
  "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance";
const EXAMPLES = process.env["SCHEMATHESIS_EXAMPLES"] ?? "30";

// Schemathesis reuses the names that it knows, so with credentials it would change or delete its own user. Those calls run without a password.
test.each([
  ["router", "^/", true],
  // Its port has the router's calls, too.
  ["manager", "^/(?!v1|api/v1/users/)", true],
  ["manager", "^/api/v1/users/", false],
])(
  "the %s answers every request to %s as its description says",
  async (name, paths, hasPassword) => {
    const directory = temporaryDirectory("schemathesis");
    const flags = [
      "--router-port",
      "0",
      "--manager-port",
      "0",
      "--shards",
      "3",
      ...(hasPassword ? ["--requirepass", "sesame"] : []),
    ];
    const server = await BasaltProcess.start({ directory: join(directory.path, "data"), flags });
    try {
      const admin = await ManagerClient.logIn(server.ports["manager"]!, "default", "sesame");
      // Generated logins try wrong passwords for `default`, which would slow the caller down.
      await admin.ok("POST", "/users", { username: "caller", password: "pw", roles: ["admin"] });
      const words = [
        "run",
        `http://127.0.0.1:${server.ports[name]}/openapi.json`,
        // A token would end with the first revocation that is generated.
        ...(hasPassword ? ["--auth", "caller:pw"] : []),
        "--checks",
        CHECKS,
        "--include-path-regex",
        paths,
        "--max-examples",
        EXAMPLES,
        "--phases",
        "coverage,fuzzing",
        "--request-timeout",
        "60",
        "--no-color",
      ];
      const options = {
        cwd: directory.path,
        env: { ...process.env, no_proxy: "127.0.0.1" },
        maxBuffer: 2 ** 26,
      };
      const [failure, output] = await new Promise<[Error | null, string]>((resolve) => {
        execFile(checker("schemathesis"), words, options, (error, stdout, stderr) =>
          resolve([error, stdout + stderr]),
        );
      });
      if (failure !== null) throw new Error(output);
      expect(Number(/(\d+) generated/.exec(output)?.[1])).toBeGreaterThan(50);
      expect(server.output).not.toMatch(/"level":"(error|fatal)"/);
      // Otherwise the later requests would only have met a 401.
      const caller = new ManagerClient(
        server.ports["manager"]!,
        hasPassword ? `Basic ${btoa("caller:pw")}` : undefined,
      );
      const statusOfCaller = () => caller.status("GET", "/users");
      await eventually(
        10_000,
        "the caller is locked out",
        async () => (await statusOfCaller()) === 200 || undefined,
      );
    } finally {
      await server.kill();
      directory.remove();
    }
  },
  600_000,
);
