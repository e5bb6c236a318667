// Packs the client library, installs it into an empty folder, and uses it from ESM, CommonJS and TypeScript.
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { run } from "./programs";

const directory = temporaryDirectory("client-package");
afterAll(() => directory.remove());

test("the package works by itself", async () => {
  const folder = directory.path;
  const packed = run(folder, ["npm", "pack", "--silent", join(REPOSITORY, "src", "client")]).trim();
  run(folder, ["npm", "install", "--ignore-scripts", "--prefix", ".", `./${packed}`]);
  expect(readdirSync(join(folder, "node_modules")).sort()).toEqual([".package-lock.json", "@basalt-db"]);

  const node = await BasaltProcess.start({ directory: join(folder, "data"), flags: ["--router-port", "0"] });
  try {
    const use = `new Client({ routers: "127.0.0.1:${node.ports["router"]}" }).query("INCR n")
      .then(({ rows }) => console.log(String(rows), typeof saga, BasaltError.name));`;
    const imported = `import { BasaltError, Client, saga } from "@basalt-db/client";\n${use}`;
    writeFileSync(join(folder, "a.mjs"), imported);
    writeFileSync(
      join(folder, "b.cjs"),
      `const { BasaltError, Client, saga } = require("@basalt-db/client");\n${use}`,
    );
    expect(run(folder, ["node", "a.mjs"])).toBe("1 function BasaltError\n");
    expect(run(folder, ["node", "b.cjs"])).toBe("2 function BasaltError\n");

    const tsc = [
      join(REPOSITORY, "node_modules", ".bin", "tsc"),
      "--noEmit",
      "--strict",
      "--module",
      "nodenext",
    ];
    for (const name of ["c.mts", "d.cts"]) writeFileSync(join(folder, name), imported);
    run(folder, [...tsc, "c.mts", "d.cts"]);
    writeFileSync(join(folder, "e.mts"), imported.replace("routers", "ruoters"));
    expect(() => run(folder, [...tsc, "e.mts"])).toThrow(/'ruoters' does not exist in type 'ClientOptions'/);
  } finally {
    await node.kill();
  }
});
