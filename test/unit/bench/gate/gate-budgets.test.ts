// Tests bench/budgets.json itself, and the mistakes that its reader refuses.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { FORMS, parseBudgets } from "../../../../bench/gate/budgets";

type Json = Record<string, unknown>;

const text = readFileSync(join(__dirname, "../../../../../bench/budgets.json"), "utf8");

/** The file's content after a change to the `set` load of the CI form. */
function changed(change: (load: Json, form: Json) => void): unknown {
  const content = JSON.parse(text) as { forms: { ci: Json & { loads: { set: Json } } } };
  change(content.forms.ci.loads.set, content.forms.ci);
  return content;
}

test.each(FORMS)("the form %s has at least four loads with limits and runs at least five pairs", (name) => {
  const form = parseBudgets(JSON.parse(text), name);
  expect(form.name).toBe(name);
  expect(form.pairs).toBeGreaterThanOrEqual(5);
  expect(form.loads.length).toBeGreaterThanOrEqual(4);
});

test("the full form also limits memory and restart time, and no limit of the CI form is stricter than it", () => {
  const content: unknown = JSON.parse(text);
  const full = parseBudgets(content, "full");
  const ci = parseBudgets(content, "ci");
  expect(full.memory?.limit.figure).toBe("residentMiB");
  expect(full.start?.restart.figure).toBe("restartMs");
  for (const load of ci.loads) {
    const strict = full.loads.find(({ name }) => name === load.name);
    for (const { figure, bound } of load.limits) {
      const other = strict?.limits.find((limit) => limit.figure === figure)?.bound ?? NaN;
      if (figure === "throughputRatio") expect(bound).toBeLessThanOrEqual(other);
      else expect(bound).toBeGreaterThanOrEqual(other);
    }
  }
});

test("a mistake in the file is refused with its position", () => {
  const parse = (content: unknown) => () => parseBudgets(content, "ci");
  expect(
    parse(
      changed((load) => {
        load["p99msMax"] = 3;
      }),
    ),
  ).toThrow("the file.forms.ci.loads.set.p99msMax is unknown");
  expect(
    parse(
      changed((load) => {
        load["p99MsMax"] = "3";
      }),
    ),
  ).toThrow("set.p99MsMax must be a number of at least 0");
  expect(
    parse(
      changed((load) => {
        load["workload"] = "sett";
      }),
    ),
  ).toThrow("set.workload must be one of");
  expect(parse(changed((load) => delete load["clients"]))).toThrow("set.clients must be a number");
  expect(
    parse(
      changed((_, form) => {
        form["loads"] = {};
      }),
    ),
  ).toThrow("forms.ci.loads is empty");
  expect(
    parse(
      changed((_, form) => {
        form["memory"] = 3;
      }),
    ),
  ).toThrow("forms.ci.memory must be an object");
  expect(parse({})).toThrow("the file.forms must be an object");
});

test("a load without limits is refused", () => {
  const bare = changed((load) => {
    for (const key of Object.keys(load)) if (/M(in|ax)$/.test(key)) delete load[key];
  });
  expect(() => parseBudgets(bare, "ci")).toThrow("the load set has no limits");
});
