// The windows of the archive, with the changes of the audit log above them. A slider lies over it, for pointer, finger and keyboard.
import type { JSX } from "preact";
import type { AuditEntry } from "../../../../client/index";
import { actionOf, dateAndTime, deletesData, gapsOf } from "../../model/index";
import type { ChosenMoment, TimeSpan } from "../../model/index";
import { statusOf } from "../../parts/index";

interface TimeLineProps {
  readonly view: TimeSpan;
  readonly windows: readonly TimeSpan[];
  readonly changes: readonly AuditEntry[];
  readonly chosen: ChosenMoment;
  readonly choose: (moment: ChosenMoment) => void;
  readonly chooseChange: (entry: AuditEntry) => void;
}

export function TimeLine({
  view,
  windows,
  changes,
  chosen,
  choose,
  chooseChange,
}: TimeLineProps): JSX.Element {
  const lengthMs = Math.max(1, view.toMs - view.fromMs);
  const shareAt = (ms: number): number => Math.min(1, Math.max(0, (ms - view.fromMs) / lengthMs));
  const bars = (spans: readonly TimeSpan[], kind: string): JSX.Element[] =>
    spans
      .filter(({ toMs }) => toMs >= view.fromMs)
      .map(({ fromMs, toMs }) => (
        <span
          class={kind}
          style={{ left: `${100 * shareAt(fromMs)}%`, right: `${100 - 100 * shareAt(toMs)}%` }}
        />
      ));
  const gaps = gapsOf(windows);
  return (
    <div class="time-line">
      {/* The table below offers the same with the keyboard. */}
      <div class="pins" aria-hidden="true">
        {changes.toReversed().map((entry) => (
          <span
            key={entry.id}
            class={deletesData(entry) ? "bad" : "quiet"}
            style={{ left: `${100 * shareAt(Date.parse(entry.timestamp))}%` }}
            title={`${dateAndTime(entry.timestamp)}: ${actionOf(entry)}`}
            onClick={() => chooseChange(entry)}
          />
        ))}
      </div>
      <div class="track">
        {bars(windows, "window")}
        {bars(gaps, "gap")}
        <input
          type="range"
          aria-label="Moment on the time line"
          aria-valuetext={timeText(chosen.ms)}
          min={Math.ceil(view.fromMs / 1000)}
          max={Math.floor(view.toMs / 1000)}
          value={Math.floor(chosen.ms / 1000)}
          onInput={(event) => choose({ ms: event.currentTarget.valueAsNumber * 1000 })}
        />
        {chosen.ms >= view.fromMs && <span class="needle" style={{ left: `${100 * shareAt(chosen.ms)}%` }} />}
      </div>
      <p class="ends soft">
        <span>{timeText(view.fromMs)}</span>
        <span class="wide-only">{timeText(view.fromMs + lengthMs / 2)}</span>
        <span>Now</span>
      </p>
      {gaps.map(({ fromMs, toMs }) => (
        <p>{statusOf(["warn", `A gap from ${timeText(fromMs)} to ${timeText(toMs)}`])}</p>
      ))}
    </div>
  );
}

function timeText(ms: number): string {
  return dateAndTime(new Date(ms).toISOString());
}
