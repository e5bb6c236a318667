// Decides the balancer's next steps from a picture of the cluster. It has no state, no clock and no effects.
import { Draft } from "./draft";
import { reshard } from "./key-rules";
import { evenOutLeaders, followClients, keepPin, relieveDraining } from "./leader-rules";
import { NO_WISHES } from "./picture";
import type { Picture, Plan } from "./picture";
import { copyIntoZone, drain, evenOutDisks, keepTogether, repair, separateZones } from "./replica-rules";

/** The rules run in the order of their priority. An earlier one uses up the copies that a node may receive at once. */
export function plan(picture: Picture, wishes = NO_WISHES): Plan {
  const draft = new Draft(picture, wishes);
  const { isOn, copies } = picture;
  if (copies !== undefined) {
    if (picture.repairs ?? isOn) repair(draft);
    drain(draft);
    if (isOn) separateZones(draft);
    copyIntoZone(draft);
  }
  relieveDraining(draft);
  keepPin(draft);
  if (isOn) {
    followClients(draft);
    evenOutLeaders(draft);
    if (copies !== undefined) {
      keepTogether(draft);
      evenOutDisks(draft);
    }
    reshard(draft);
  }
  return draft.finish();
}
