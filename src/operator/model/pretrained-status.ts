import { type PretrainedPin, type PretrainedStatus, pinOf, REASONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { type FindMajority, majorityAmong } from './majority.ts';
import { type RecentReport, type Reported, recentReports } from './world.ts';

/** What validators say if the folder in a claim no longer has the pinned files. */
const FOLDER_CHANGED: ReadonlySet<string> = new Set([REASONS.PretrainedDigestMismatch, REASONS.PretrainedNotFound]);

/**
 * The files of a pretrained model and the version that holds them. Each is decided once, by validators with more than half of the stake.
 * Reports about earlier specs count, since no change of a spec names other files. Undefined while there is nothing to say.
 */
export function pretrainedStatus(world: Reported): PretrainedStatus | undefined {
  const { spec, status } = world.model;
  if (spec.architecture.pretrained === undefined) return undefined;
  const reports = recentReports(world);
  const majority = majorityAmong(world, reports);
  const recorded = pinOf(status?.pretrained);
  // A base is about the pin in the charter, so it counts only once that pin is recorded.
  const base = status?.pretrained?.base ?? (recorded && majority(({ pretrained }) => pretrained?.base)?.claim);
  const isObsolete =
    base === undefined && spec.architecture.pretrained.claim !== undefined && isFolderChanged(reports, majority);
  const pin: PretrainedPin | undefined = isObsolete
    ? undefined
    : (recorded ?? majority(({ pretrained }) => pretrained?.pin)?.claim);
  if (pin === undefined) return undefined;
  const chat = status?.pretrained?.chat ?? majority(({ pretrained }) => pretrained?.chat)?.claim;
  const download = downloadOf(reports);
  const estimate = estimateOf(reports) ?? status?.pretrained?.estimate;
  return { ...pin, ...defined({ base, chat, estimate, download }) };
}

/** That of the smallest validator on which a stage fits, since pipelines are planned for that one. */
const estimateOf = (reports: readonly RecentReport[]): PretrainedStatus['estimate'] =>
  reports
    .flatMap(({ report }) => report.estimate ?? [])
    .toSorted((a, b) => (a.stages ?? 0) - (b.stages ?? 0) || a.memoryBytes - b.memoryBytes)
    .at(-1);

/** A hub keeps its commits, but files that were replaced in a claim before any validator had stored them are gone. */
const isFolderChanged = (reports: readonly RecentReport[], majority: FindMajority): boolean =>
  reports.every(({ report }) => report.pretrained?.base === undefined) &&
  majority(({ pretrained, problem }) => pretrained?.pin === undefined && FOLDER_CHANGED.has(problem?.reason ?? ''))
    ?.claim === true;

/** The download that is furthest, since the others wait for it. Without one, the slowest copy from other validators. */
function downloadOf(reports: readonly RecentReport[]): PretrainedStatus['download'] {
  const all = reports.flatMap(({ report }) => report.pretrained?.download ?? []).toSorted((a, b) => a.bytes - b.bytes);
  const shown = all.findLast(({ from }) => from !== 'peers') ?? all[0];
  if (shown === undefined) return undefined;
  const { from: source, of: total } = shown;
  const bytes = Math.min(shown.bytes, total);
  const percent = Math.floor((100 * bytes) / Math.max(1, total));
  return { source, bytes, total, summary: `${percent} % of ${decimalSize(total)}` };
}

/** A size in the units in which hubs give it. */
export function decimalSize(bytes: number): string {
  if (bytes >= 1e9) return `${(bytes / 1e9).toFixed(1)} GB`;
  return bytes >= 1e6 ? `${Math.round(bytes / 1e6)} MB` : `${Math.ceil(bytes / 1e3)} kB`;
}
