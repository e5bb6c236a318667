import { mirrorUrlOf } from "../../../../src/base/config/index";
import { configOf } from "../../cli/runner";

test.each([
  ["etcd://a:2379,[::1]:2379/x", "etcd://a:2379,[::1]:2379/x", ""],
  ["etcds://root:p%40ss@a", "etcds://a", "p@ss"],
  ["postgres://u:secret@db:5432/app?password=secret", "postgres://db:5432/app", "secret"],
])("%s has a name without its password", (url, name, password) => {
  expect(mirrorUrlOf(url)).toMatchObject({ name, password });
});

test.each([
  "mysql://u:secret@db",
  "postgres://u:1/secret@db/app",
  "etcd://u:secret%@a",
  "etcd://u:secret@",
  "etcd://a?secret",
])("%s is refused, and the error does not repeat it", (url) => {
  const load = () => configOf(["--catalog-mirror", url]);
  expect(load).toThrow(/^Invalid value for --catalog-mirror: expected etcd:/);
  expect(load).not.toThrow(/secret/);
});
