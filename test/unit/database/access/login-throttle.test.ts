import { LoginThrottle } from "../../../../src/database/access/index";

let nowMs: number;
let throttle: LoginThrottle;

beforeEach(() => {
  nowMs = 0;
  throttle = new LoginThrottle({ monotonicMs: () => nowMs }, (user) => user === "ada");
});

function guess(times: number, addressOf = (_at: number) => "guesser", user = "ada"): void {
  for (let at = 0; at < times; at++) throttle.failed(user, addressOf(at), `guess ${at}`);
}

test("the delay begins after ten wrong passwords, ends by itself, and spares other addresses", () => {
  guess(9);
  expect(throttle.waitMs("ada", "guesser")).toBe(0);
  guess(50);
  expect([throttle.waitMs("ada", "guesser"), throttle.waitMs("ada", "home")]).toEqual([5000, 0]);
  nowMs = 5000;
  expect(throttle.waitMs("ada", "guesser")).toBe(0);
});

test("guesses from many addresses are slowed, but not the user's own address", () => {
  throttle.succeeded("ada", "home");
  guess(200, String);
  expect([throttle.waitMs("ada", "new"), throttle.waitMs("ada", "home")]).toEqual([5000, 0]);
});

test("a client with one outdated password slows nobody", () => {
  for (let at = 0; at < 1000; at++) throttle.failed("ada", "home", "outdated");
  expect(throttle.waitMs("ada", "home")).toBe(0);
});

test("invented names are slowed like real ones, and do not make it forget those", () => {
  guess(20);
  for (let at = 0; at < 11_000; at++) throttle.failed(`user ${at}`, "guesser", "x");
  guess(20, undefined, "nobody");
  expect([throttle.waitMs("ada", "guesser"), throttle.waitMs("nobody", "guesser")]).toEqual([5000, 5000]);
});
