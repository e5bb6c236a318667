// The file `member`, and the fields that a repair and a start add to messages.
import { decodeMemberRecord, encodeMemberRecord } from "../../../../../src/cluster/control/index";
import type { MemberRecord } from "../../../../../src/cluster/control/index";
import { decodeIntroduction, encodeIntroduction } from "../../../../../src/cluster/messages/index";

const RECORD: MemberRecord = {
  node: 3,
  incarnation: 77,
  clusterId: "03d4a3379ced93ac",
  addresses: ["a:7379", "b:7379"],
  damage: { stage: "asked", reason: "Why.", stops: 1 },
};
const TEXT =
  '{"format":1,"node":3,"incarnation":77,"clusterId":"03d4a3379ced93ac","addresses":["a:7379","b:7379"],' +
  '"damage":{"stage":"asked","reason":"Why.","stops":1}}\ne0ceef46\n';

test("the file `member` has its documented form", () => {
  expect(encodeMemberRecord(RECORD)).toBe(TEXT);
  expect(decodeMemberRecord(TEXT)).toEqual(RECORD);
});

test("a file `member` with any changed character counts as missing", () => {
  for (let at = 0; at < TEXT.length; at++)
    expect(decodeMemberRecord(`${TEXT.slice(0, at)}#${TEXT.slice(at + 1)}`)).toBeUndefined();
});

test("an introduction carries the start and the repair", () => {
  const nothing = { secret: "", node: 0, incarnation: 0, clusterId: "", isFounded: false, shards: 1 };
  const plain = { ...nothing, highestLevel: 0, clusterLevel: 0, members: [], nodes: [] };
  const added = { repair: "release", start: { number: 5, count: 2, marks: [5, 9] } } as const;
  const encoded = encodeIntroduction({ ...plain, ...added });
  expect(encoded.toString("hex")).toBe("0803" + "a80101" + "a201080805100218051809");
  expect(decodeIntroduction(encoded)).toMatchObject(added);
});
