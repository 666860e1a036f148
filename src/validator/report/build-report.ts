import { hasData } from '../../network/membership/index.ts';
import { type ModelReport, type Report, reportLimits, roundRobin } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Service } from '../service.ts';
import type { Serving } from '../serving/build-serving.ts';
import { closedHeights } from '../versions/closed-heights.ts';
import type { Versions } from '../versions/versions.ts';
import { withOwnData } from './own-data-report.ts';
import { composeReport, MAX_EARLIER, type ReportOptions } from './report.ts';
import { Reporter } from './reporter.ts';

/** What a validator reports, and what sends the reports. */
export interface Reporting extends Service {
  readonly facts: ReportOptions;
}

export interface ReportingComponents
  extends Pick<
    ValidatorContext,
    | 'options'
    | 'world'
    | 'log'
    | 'state'
    | 'overlay'
    | 'charter'
    | 'roster'
    | 'problems'
    | 'events'
    | 'idleness'
    | 'services'
  > {
  readonly chunks: Pick<Chunks, 'holdings'>;
  readonly versions: Versions;
  readonly tasks: Tasks;
  readonly bases: Bases;
  readonly serving: Pick<Serving, 'server' | 'api'>;
  readonly publish: (report: Report) => Promise<void>;
}

export function buildReporting(components: ReportingComponents): Reporting {
  const { options, state, overlay, charter, roster, problems, world, log, events, idleness } = components;
  const { versions, tasks, bases, services, publish } = components;
  const { holdings } = components.chunks;
  const { server, api } = components.serving;
  const { peers, others } = roster;
  /** Neighbours first: their ratings count, and a report cannot hold all members of a large network. */
  const rated = (): ReadonlySet<string> =>
    new Set([...peers(), ...others().flatMap(({ peerId }) => (state.reputation.knows(peerId) ? [peerId] : []))]);
  const facts: ReportOptions = {
    node: options.name,
    freeBytes: () => state.chunks.freeBytes(),
    charterSeq: () => charter()?.seq ?? 0,
    peers,
    tasks: () => tasks.list(),
    trainedElsewhere: () =>
      keptModels({ charter, roster })
        .filter(hasData)
        .filter(({ uid }) => (roster.trainersOf(uid).self() ?? tasks.get(uid)) === undefined),
    unreadable: () => charter()?.unreadable ?? [],
    bases,
    latest: (uid) => versions.latest(uid),
    selected: (model) => versions.reports.of(model),
    certifiedAt: (version) => versions.certifiedAt(version),
    // A validator that is stopping takes no more requests from its neighbours.
    serves: (uid) => (api.drain.isDraining ? undefined : server.serves(uid)),
    servingProblem: (uid) => server.problem(uid),
    holdings,
    stored: versions.stored,
    earlierInTurn: roundRobin(MAX_EARLIER),
    volume: state.volume,
    usedBytes: () => state.chunks.usedBytes,
    reputation: state.reputation,
    members: rated,
    problems,
    services,
    closed: () =>
      closedHeights({ overlay, charter }, (uid) => versions.votedUpTo(uid)).catch((error: unknown) => {
        log.warn({ err: error }, 'could not find out up to which age this validator has voted; trying again');
        return undefined;
      }),
    clock: world.now,
  };
  const fitting = roundRobin<ModelReport>(reportLimits.models);
  const run = Math.floor(world.random() * 2 ** 48);
  let number = 0;
  // Other owners and a chain set deadlines of their own.
  const hasDuties = ({ models }: Report): boolean =>
    (charter()?.joint ?? charter()?.chain) !== undefined ||
    models.some(({ uid, isAtRest }) => tasks.get(uid) !== undefined && isAtRest !== true);
  const reporter = new Reporter({
    isIdle: () => idleness.isIdle,
    peers: () => peers().length,
    publish: async () => {
      const report = withOwnData(await composeReport(facts, fitting), {
        tasks: tasks.list(),
        members: charter()?.members ?? [],
        label: options.ownReading?.label,
      });
      idleness.observe(report, hasDuties(report));
      await publish({ ...report, sent: { run, number: number++ } });
    },
    sleep: world.sleep,
    onError: (error) => log.warn({ err: error }, 'could not send a report'),
  });
  events.on('news', () => reporter.reportNow());
  events.on('aged', () => reporter.reportNow(true));
  events.on('measured', () => reporter.reportNow());
  events.on('certified', () => reporter.reportNow());
  return {
    facts,
    onCharter: () => idleness.interrupt(),
    loops: [{ what: 'send reports', run: (until) => reporter.run(until) }],
  };
}
