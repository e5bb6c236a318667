// Tests the rule that skips higher request rates once a server has fallen behind.
import { Ladders } from "../../../bench/redis/ladders";
import { casesOf } from "../../../bench/redis/plan";
import { optionsOf } from "./redis-options";

const options = optionsOf("--workload", "get,set", "--pipeline", "1", "--rate", "0,1000,2000,3000");
const [closed, get1000, get2000, get3000, , set1000, , set3000] = casesOf(options);

test("a server that falls behind skips the higher rates of the same load, but other servers and loads do not", () => {
  if (get1000 === undefined || get2000 === undefined || get3000 === undefined) throw new Error("no cases");
  if (closed === undefined || set1000 === undefined || set3000 === undefined) throw new Error("no cases");
  const ladders = new Ladders();
  expect(ladders.isBeyond(get1000, "basalt")).toBe(false);
  ladders.climb(get1000, "basalt", 990);
  expect(ladders.isBeyond(get2000, "basalt")).toBe(false);
  ladders.climb(get2000, "basalt", 1700);
  expect(ladders.isBeyond(get3000, "basalt")).toBe(true);
  expect(ladders.isBeyond(get3000, "redis")).toBe(false);
  expect(ladders.isBeyond(set3000, "basalt")).toBe(false);
  expect(ladders.isBeyond(closed, "basalt")).toBe(false);
});

test("a closed loop never counts as falling behind", () => {
  if (closed === undefined || get1000 === undefined) throw new Error("no cases");
  const ladders = new Ladders();
  ladders.climb(closed, "basalt", 1);
  expect(ladders.isBeyond(get1000, "basalt")).toBe(false);
});
