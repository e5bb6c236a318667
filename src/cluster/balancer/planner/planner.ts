// Decides the balancer's next steps from a picture of the cluster. It has no state, no clock and no effects.
import { Draft } from "./draft";
import { reshard } from "./key-rules";
import { evenOutLeaders, relieveDraining } from "./leader-rules";
import type { Picture, Plan } from "./picture";
import { drain, evenOutDisks, repair, separateZones } from "./replica-rules";

/** The rules run in the order of their priority. An earlier one uses up the copies that a node may receive at once. */
export function plan(picture: Picture): Plan {
  const draft = new Draft(picture);
  const { isOn, copies } = picture;
  if (copies !== undefined) {
    if (picture.repairs ?? isOn) repair(draft);
    drain(draft);
    if (isOn) separateZones(draft);
  }
  relieveDraining(draft);
  if (isOn) {
    evenOutLeaders(draft);
    if (copies !== undefined) evenOutDisks(draft);
    reshard(draft);
  }
  return draft.finish();
}
