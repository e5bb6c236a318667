// Tests the description of a group snapshot: golden vectors, and the refusal of damaged and foreign bytes.
import fc from "fast-check";
import {
  decodeSnapshotDescription,
  encodeSnapshotDescription,
} from "../../../../src/storage/engine/group-snapshot";
import { readVectors } from "../../vectors";

test("descriptions have the frozen format", () => {
  for (const { value, ...description } of readVectors().snapshotDescriptions) {
    expect(encodeSnapshotDescription(description).toString("hex")).toBe(value);
    expect(decodeSnapshotDescription(Buffer.from(value, "hex"))).toEqual(description);
  }
});

test("a damaged, shortened or extended description is refused", async () => {
  const refused = expect.objectContaining({ code: "SNAPSHOT_DESCRIPTION" });
  const sound = Buffer.from(readVectors().snapshotDescriptions[1]!.value, "hex");
  await fc.assert(
    fc.property(fc.nat(sound.length - 1), fc.nat(7), (at, bit) => {
      const damaged = Buffer.from(sound);
      damaged[at]! ^= 1 << bit;
      expect(() => decodeSnapshotDescription(damaged)).toThrow(refused);
      expect(() => decodeSnapshotDescription(sound.subarray(0, at))).toThrow(refused);
      expect(() => decodeSnapshotDescription(Buffer.concat([sound, damaged.subarray(at)]))).toThrow(refused);
    }),
  );
});

test("random bytes are refused", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      expect(() => decodeSnapshotDescription(bytes)).toThrow(
        expect.objectContaining({ code: "SNAPSHOT_DESCRIPTION" }),
      );
    }),
  );
});
