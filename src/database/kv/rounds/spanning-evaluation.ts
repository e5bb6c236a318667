// The life of an evaluation in several groups: which groups may be its other groups, and how it ends.
import { effectsNotProposed, effectsTooLarge } from "../batches/batch";
import type { BatchPipeline } from "../batches/batch-pipeline";
import type { ReleaseSource } from "../batches/release";
import type { EvaluatorOptions } from "../evaluator-options";
import type { KeyWaits } from "../key-events/key-waits";
import type { Watches } from "../key-events/watches";
import type { Overlay } from "../rows/overlay";
import type { Endings } from "../session/endings";
import type { SpannedGroup, SpanningSession } from "./spanning-session";

/** An evaluator, as a spanning evaluation sees it. */
export interface SpanningGroup extends SpannedGroup, ReleaseSource {
  readonly options: Pick<EvaluatorOptions, "rounds" | "standby">;
  readonly available: boolean;
  readonly busy: boolean;
  readonly isCurrent: boolean;
  readonly congested: boolean;
  readonly overlay: Overlay;
  readonly batches: BatchPipeline;
  readonly watches: Watches;
  readonly keyWaits: KeyWaits;
  readonly endings: Endings;
}

export type Span = SpanningSession<SpanningGroup>;

/** A command that has missed rows this often would go on as a long write, which needs a transaction here. So it blocks on the disk instead. */
const ATTEMPTS_IN_MEMORY = 2;

export function mayJoin(one: SpanningGroup, other: SpanningGroup): boolean {
  if (!one.available || !other.available || one.busy || other.busy) return false;
  const { round } = one.overlay.open;
  if (other === one || (round !== undefined && round === other.overlay.open.round)) return true;
  const { rounds } = one.options;
  if (rounds === undefined || rounds.voters !== other.options.rounds?.voters) return false;
  // The groups of a round share their clocks, and a wrong time must not spread.
  const areNear = !one.hlc.wouldLeap(other.hlc.ms) && !other.hlc.wouldLeap(one.hlc.ms);
  return areNear && one.hlc.eraMs === other.hlc.eraMs;
}

/** Begins the other group's evaluation, in the view and at the time of the host's. Returns false if it cannot take part now. */
export function beginWith(host: SpanningGroup, other: SpanningGroup, attempt: number): boolean {
  const { session } = host;
  if (!mayJoin(host, other) || !other.isCurrent || (session.mayWrite && other.congested)) return false;
  if (other.hlc.ms > session.stampMs) {
    // The other group has judged expiry at a later time. The host's next evaluation will be late enough.
    host.hlc.observe(other.hlc.ms, 0);
    return false;
  }
  if (attempt >= ATTEMPTS_IN_MEMORY) session.rows.tier = "anywhere";
  other.overlay.cache.rotateWhenFull();
  other.hlc.nowMs();
  other.session.beginWith(session);
  return true;
}

/** Returns the same as `Evaluator.finish`. */
export function finishSpan(span: Span): number {
  const sequence = keep(span);
  const [host, ...others] = span.groups as [SpanningGroup, ...SpanningGroup[]];
  for (const { watches } of span.groups) watches.evaluated(sequence >= 0);
  for (const { keyWaits } of others) if (keyWaits.hasReady) host.keyWaits.servesAlso(keyWaits);
  if (sequence >= 0) host.session.effects.tellAnnouncements(host, sequence);
  return sequence;
}

function keep(span: Span): number {
  const { groups } = span;
  const host = groups[0]!;
  if (!span.fits) {
    span.rollback();
    return effectsTooLarge;
  }
  if (host.options.standby !== undefined) for (const { session } of groups) session.effects.dropEffects();
  const isFinal = ({ releasedSequence, session }: SpanningGroup): boolean =>
    session.view.observedSequence <= releasedSequence;
  if (!span.hasWritten && groups.every(isFinal)) return host.endings.awaitedBy(0);
  // A group that was only read joins, too. Otherwise a later write there could be committed before the effects that this command has seen or made.
  for (const group of groups) {
    group.endings.keepEffects(group.session);
    host.batches.rounds.join(group.batches.rounds);
  }
  const { sequence } = host.overlay.open;
  for (const { batches } of groups) batches.written();
  return host.available ? host.endings.awaitedBy(sequence) : effectsNotProposed;
}

/** Takes the evaluation back. Calls `retry` when the rows that it has missed are loaded, or the lock that it has met has ended. */
export function loadSpan(span: Span, retry: () => void): void {
  span.rollback();
  const locked = span.groups.find(({ session }) => session.awaitedLock !== undefined);
  const awaited =
    locked === undefined ? span.groups.filter(({ session }) => session.rows.hasMissed) : [locked];
  let left = awaited.length;
  const arrived = (): void => {
    if (--left === 0) retry();
  };
  for (const group of awaited) group.endings.load(group.session, arrived);
}
