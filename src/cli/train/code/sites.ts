/** The lines and warnings about each site at the end of `train`. Pure. */
import { agreedUidOf, isAsynchronous, type Model, type ShownSite, specOf } from '../../../api/index.ts';
import { count } from '../../../client/numbers.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { type Column, table } from '../../render/table.ts';

const SHOWN_DIGITS = 4;
/** A site holds up the rest if it trains this many times as long as the next slowest, and by this much longer. */
const SLOW = { factor: 2, milliseconds: 1000 };

export interface SiteResult {
  readonly name: string;
  readonly rows: number | undefined;
  /** Those in which it has counted. */
  readonly rounds: number | undefined;
  readonly metrics: Readonly<Record<string, number>>;
}

export const siteResults = (model: Model): readonly SiteResult[] =>
  (model.status?.code?.sites ?? []).map((site) => ({
    name: site.name,
    rows: site.rows,
    rounds: roundsOf(site, model),
    metrics: Object.fromEntries(Object.entries(site.metrics ?? {}).map(([name, value]) => [name, Number(value)])),
  }));

/** For the validators of an owner, only an early end is known. */
function roundsOf({ name, endedAfter }: ShownSite, { status }: Model): number | undefined {
  const member = status?.commonRounds?.members.find((one) => one.name === name);
  return member?.rounds ?? endedAfter ?? status?.code?.round;
}

/** The metrics are those of the best version on the rows of each site, and those of its last training. */
export function sitesTable(model: Model): readonly string[] {
  const sites = siteResults(model);
  const metricsText = ({ metrics }: SiteResult): string =>
    Object.entries(metrics)
      .sort(([a], [b]) => Number(a.startsWith('train')) - Number(b.startsWith('train')) || (a < b ? -1 : 1))
      .map(([name, value]) => `${name} ${Number.isInteger(value) ? value : Number(value.toPrecision(SHOWN_DIGITS))}`)
      .join(', ');
  const columns: readonly Column<SiteResult>[] = [
    { head: 'SITE', cell: ({ name }) => printable(name) },
    { head: 'ROWS', cell: ({ rows }) => count(rows) },
    { head: 'ROUNDS', cell: ({ rounds }) => count(rounds) },
    { head: 'METRICS', cell: (site) => printable(metricsText(site)) || '-' },
  ];
  return sites.length === 0 ? [] : table(columns, sites);
}

/** One that all sites have is said once, without their names. */
export function siteWarnings(model: Model): readonly string[] {
  const { sites = [], round = 0 } = model.status?.code ?? {};
  const all = sites.flatMap(({ name, warnings = [] }) => warnings.map((warning) => ({ name, warning })));
  const told = [...Map.groupBy(all, ({ warning }) => warning)].map(([warning, having]) =>
    having.length === sites.length ? warning : `${having.map(({ name }) => name).join(', ')}: ${warning}`,
  );
  const early = sites.filter(({ endedAfter = round }) => endedAfter < round);
  const ends = early.map(({ name, endedAfter }) => `${name} after round ${endedAfter}`).join(', and that of ');
  const advice =
    agreedUidOf(model) === undefined
      ? 'To keep all sites until the end, loop with `for epoch in run.epochs(N)`, and leave early stopping to learning.earlyStopping.'
      : 'To take part until the end, let it train as many rounds as are agreed.';
  const shorter = `The loop has ended for ${ends}, of ${round} rounds. Later rounds lack those rows. ${advice}`;
  return [...told, ...(early.length > 0 ? [shorter] : []), ...slowSiteWarnings(model)].map(printable);
}

/** Private rounds cannot be asynchronous, and an owner sees only its own sites. */
function slowSiteWarnings(model: Model): readonly string[] {
  const timed = (model.status?.code?.sites ?? []).flatMap(({ name, roundMilliseconds: ms }) =>
    ms === undefined ? [] : { name, ms },
  );
  const [slowest, next] = timed.sort((a, b) => b.ms - a.ms);
  const spec = specOf(model);
  if (isAsynchronous(spec) || (spec.learning.privacy ?? agreedUidOf(model)) !== undefined) return [];
  if (!slowest || !next || slowest.ms < Math.max(SLOW.factor * next.ms, next.ms + SLOW.milliseconds)) return [];
  const [own, others] = [slowest, next].map(({ ms }) => (ms / 1000).toFixed(1));
  return [
    `Each round has waited for ${slowest.name}, which trains for ${own} s where the others need at most ${others} s. ` +
      'With --asynchronous, its last change stands in until its next one is ready. The result then differs from that of FedAvg.',
  ];
}
