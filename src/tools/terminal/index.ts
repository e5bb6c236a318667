// The public interface of terminal/.
export { ProgressLine } from "./progress-line";
export type { Output } from "./progress-line";
export {
  count,
  duration,
  listText,
  nodeAddressText,
  shownName,
  size,
  tableText,
  timeText,
  unchangedText,
} from "./texts";
