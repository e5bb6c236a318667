import { routerOptions } from "../../../../src/base/config/options/router-options";
import { exportOptions } from "../../../../src/base/config/options/transfer-options";
import type { OptionKind } from "../../../../src/base/config/parsing/option-kinds";

function shown<T>(kind: OptionKind<T>, text: string): unknown {
  const parsed = kind.parse(text);
  return "value" in parsed ? kind.show(parsed.value) : parsed;
}

test("a list is shown in a form that its option takes", () => {
  expect(shown(routerOptions.cluster.kind, "a:1,https://b:2")).toBe("http://a:1,https://b:2");
  expect(shown(exportOptions.databaseMap.kind, "20:1,21:2")).toBe("20:1,21:2");
  expect(shown(exportOptions.leaveOut.kind, "users,tables")).toBe("tables,users");
});
