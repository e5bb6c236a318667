// Which libraries a release brings along. test/long/installation/release.test.ts runs a whole release.
import { findLibrary, neededLibraries } from "../../../scripts/release/libraries";

test("a release bundles all libraries of the addon except the runtimes of C and C++", () => {
  const needs: Record<string, readonly string[]> = {
    "basalt.node": [
      "librocksdb.so.7.8",
      "libstdc++.so.6",
      "libc.so.6",
      "libcrypto.so.3",
      "ld-linux-x86-64.so.2",
    ],
    "/lib/librocksdb.so.7.8": ["libsnappy.so.1", "libcrypto.so.3", "libm.so.6"],
  };
  const find = (name: string) => ({ root: "/", path: `/lib/${name}` });
  expect(neededLibraries(["basalt.node"], find, (file) => needs[file] ?? []).map(({ path }) => path)).toEqual(
    ["/lib/librocksdb.so.7.8", "/lib/libsnappy.so.1", "/lib/libcrypto.so.3"],
  );
});

test("a library that is not installed stops the release", () => {
  expect(() => findLibrary("libsnappy.so.1", [__dirname], "x86_64")).toThrow("needs libsnappy.so.1");
});
