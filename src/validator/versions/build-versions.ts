import { canBeReversed } from '../../api/index.ts';
import { parseBlockCid } from '../../network/chunks/index.ts';
import { wireName } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import { expectedPartners, sourcesOf } from '../topology.ts';
import { isOfEarlierSeats } from './earlier-seats.ts';
import { Versions } from './versions.ts';
import type { VotingKey } from './versions-options.ts';
import type { VotingSets } from './voting-sets.ts';

export interface VersionsComponents
  extends Pick<
    ValidatorContext,
    | 'options'
    | 'world'
    | 'log'
    | 'state'
    | 'overlay'
    | 'charter'
    | 'roster'
    | 'neighbours'
    | 'topology'
    | 'metrics'
    | 'problems'
    | 'events'
    | 'services'
  > {
  readonly voting: VotingKey | undefined;
  readonly tasks: Tasks;
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly stored: StoredVersions;
  readonly hasStopped: (uid: string) => boolean;
  readonly votingSets: Pick<VotingSets, 'ruleOf' | 'get'>;
}

export function buildVersions(components: VersionsComponents): Versions {
  const { stored, tasks, voting, votingSets, services, events } = components;
  const { holdings, fetcher } = components.chunks;
  const { options, state, overlay, charter, roster, topology, neighbours, metrics, problems, world, log } = components;
  const peers = () => sourcesOf(topology(), roster);
  const versions = new Versions({
    overlay,
    charter,
    get network() {
      const active = charter();
      return active === undefined ? options.network : wireName(active);
    },
    votingSet: (uid, height) => votingSets.ruleOf(uid, height),
    isOfEarlierSet(certificate, latest) {
      const model = charter()?.models.find(({ uid }) => uid === certificate.model);
      return model !== undefined && isOfEarlierSeats(certificate, latest, model, (digest) => votingSets.get(digest));
    },
    key: voting,
    store: state.chunks,
    holdings,
    fetcher,
    certificates: state.certificates,
    stored,
    embeddings: state.embeddings,
    colleagues: (uid) =>
      roster
        .trainersOf(uid)
        .others()
        .map(({ peerId }) => neighbours.report(peerId)?.models.find((one) => one.uid === uid)),
    challenged(uid) {
      const { approved, run } = state.history.of(uid);
      return canBeReversed(approved?.lead) && approved.cid !== run?.best?.cid ? parseBlockCid(approved.cid) : undefined;
    },
    manifestFormat: () => topology().manifestFormat(),
    times: state.times,
    evidence: state.evidence,
    reputation: state.reputation,
    task: (uid) => tasks.get(uid),
    hasStopped: components.hasStopped,
    checks: () => services().flatMap((service) => service.checkWeights ?? []),
    topology,
    keepers: () => [...roster.withServers.validators(), ...expectedPartners(topology())],
    peers,
    onCertified: () => events.emit('certified'),
    onMeasured: () => events.emit('measured'),
    onRejected: (uid, proposer, height) => events.emit('versionRejected', uid, proposer, height),
    problems,
    world,
    metrics,
    log,
  });
  events.on('votingAge', (uid, age) => versions.advanceSeat(uid, age));
  events.on('finished', () => versions.toMeasure.wake());
  events.on('forgotten', (uid) => versions.forget(uid));
  return versions;
}

export const versionsService = ({ charter }: Pick<ValidatorContext, 'charter'>, versions: Versions): Service => ({
  onCharter: (next) => versions.follow(next),
  loops: [
    { what: 'continue votes on versions', everyMs: 1_000, run: () => versions.tick() },
    { what: 'fetch the first certificates', everyMs: 1_000, run: (until) => versions.fetchFirstCertificates(until) },
    {
      what: 'measure versions',
      everyMs: 1_000,
      wakeup: versions.toMeasure,
      run: (until) => versions.reports.measure(charter()?.models ?? [], until),
    },
  ],
  modelReport: (model) => ({
    ...(versions.awaitsCertificate(model.uid) && { awaitsCertificate: true }),
    ...versions.describeVoting(model),
  }),
  blocksInUse: () => versions.inUse(),
  stop: () => versions.stop(),
});
