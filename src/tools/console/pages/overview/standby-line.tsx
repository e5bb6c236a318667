// On a standby: which archive it follows, and how old its data are.
import type { JSX } from "preact";
import { usePolled } from "../../app/cluster";
import { dateAndTime, duration } from "../../model/index";

export function StandbyLine(): JSX.Element | null {
  const { value } = usePolled((manager, options) => manager.getStandby(options));
  if (value === undefined || value.moment === null) return null;
  const { source, moment, lag_ms: lagMs, delay_ms: delayMs, problem } = value;
  return (
    <p class="next-step">
      <strong>This is a standby, {duration(lagMs)} behind its primary.</strong> It follows{" "}
      <code>{source}</code>
      {delayMs > 0 && ` with a delay of ${duration(delayMs)}`}, has the data up to {dateAndTime(moment)}, and
      takes no writes. {problem}
    </p>
  );
}
