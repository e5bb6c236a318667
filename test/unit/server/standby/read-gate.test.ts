import { StandbyState } from "../../../../src/database/kv/index";

test("work that must see whole steps waits for the end of the current one", async () => {
  const state = new StandbyState();
  const events: string[] = [];
  state.close();
  const work = state.whenOpen().then(() => events.push("work"));
  await new Promise(setImmediate);
  events.push("step");
  state.open();
  await work;
  expect(events).toEqual(["step", "work"]);
});
