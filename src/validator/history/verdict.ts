/** What one validator thinks of the candidate. Pure. */
import { canBeReversed, compareLeads, type Gate, isGoodEnough, reversalOf } from '../../api/index.ts';
import type { HeldBackReport, ModelReport, StoredVersionReport } from '../../network/overlay/index.ts';
import type { History, Run } from '../volume/history-store.ts';
import type { HistoryWorld } from './types.ts';

type Verdict = Pick<HeldBackReport, 'state' | 'comparison' | 'reversed'>;

/** Compares the present run with the approved version. */
export function verdictOn(
  { score }: Run,
  { cid, lead, metrics }: StoredVersionReport,
  gate: Gate,
  { isOfPresentData, presentScoreOf }: HistoryWorld,
): Verdict {
  if (score === undefined) return { state: 'measuring' };
  const comparison = lead && compareLeads(lead, score, gate);
  // Code may have no metric that the gate knows. If it never had one, there is nothing to guard.
  const hasNoMetric = lead === undefined && Object.keys({ ...metrics, ...score.metrics }).length === 0;
  if (comparison === undefined && !hasNoMetric) return { state: 'incomparable' };
  if (comparison !== undefined && !isGoodEnough(comparison)) return { state: 'worse', comparison };
  const now = canBeReversed(lead) ? presentScoreOf(cid) : 'none';
  const reversed = lead && typeof now === 'object' ? reversalOf(lead, now) : undefined;
  if (reversed !== undefined) return { state: 'worse', reversed };
  if (gate.promotion === 'Manual') return { state: 'manual', ...(comparison && { comparison }) };
  // One edit can end a rollback and bring new data. The run that was rolled back must not answer again in the meantime.
  return isOfPresentData && now !== undefined
    ? { state: 'passed', ...(comparison && { comparison }) }
    : { state: 'measuring' };
}

/** The best version of the saved run, while a validator that has restarted has not read its manifest again. */
export function unreadBestOf(run: Run | undefined, { candidate, isReadingManifests }: HistoryWorld): Run['best'] {
  return isReadingManifests && (candidate?.version.age ?? 0) < (run?.best?.age ?? 0) ? run?.best : undefined;
}

/** What a trainer tells the other members about the gate. */
export function opinionOf({ approved, run }: History, world: HistoryWorld): Pick<ModelReport, 'approves' | 'heldBack'> {
  const { gate, isPinned } = world;
  const candidate = unreadBestOf(run, world) ?? world.candidate?.version;
  if (gate === undefined || approved === undefined) return {};
  if (isPinned || run === undefined || candidate === undefined || candidate.cid === approved.cid)
    return { approves: approved.age };
  const { cid, age } = candidate;
  // The figures of a run say nothing about a version that may belong to the next one.
  const verdict: Verdict = run.best?.cid === cid ? verdictOn(run, approved, gate, world) : { state: 'measuring' };
  return {
    approves: verdict.state === 'passed' ? age : approved.age,
    heldBack: {
      cid,
      age,
      ...verdict,
      approved: { cid: approved.cid, age: approved.age, ...(approved.lead && { lead: approved.lead }) },
    },
  };
}
