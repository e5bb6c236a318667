// Which connection a full waiting room drops.
import { WaitingRoom } from "../../../../src/base/primitives/index";

test("a host that floods the room only displaces its own connections, oldest first", () => {
  const dropped: string[] = [];
  const room = new WaitingRoom<string>((name) => dropped.push(name));
  for (const name of ["b1", "a1", "a2", "a3", "a4"]) room.enter(name, name[0]!, 3);
  expect(dropped).toEqual(["a1", "a2"]);
  room.leave("a3");
  room.enter("c1", "c", 3);
  expect([...room]).toEqual(["b1", "a4", "c1"]);
  room.shrinkTo(-1);
  expect(dropped).toEqual(["a1", "a2", "b1", "a4", "c1"]);
});
