import { wireName } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import { sourcesOf } from '../topology.ts';
import { Versions } from './versions.ts';
import type { VotingKey } from './versions-options.ts';

export interface VersionsLinks {
  readonly voting: VotingKey | undefined;
  readonly task: (uid: string) => ModelTask | undefined;
  readonly services: () => readonly Service[];
  readonly onCertified: () => void;
}

export function buildVersions(
  context: ValidatorContext,
  { holdings, fetcher }: Chunks,
  { voting, task, services, onCertified }: VersionsLinks,
): Versions {
  const { options, state, overlay, charter, roster, topology, neighbours, votingSets, metrics, problems, world, log } =
    context;
  const peers = () => sourcesOf(topology(), roster);
  const stored = new StoredVersions({
    charter,
    certificates: state.certificates,
    store: state.chunks,
    holdings,
    fetcher,
    peers,
    isFleetComplete: () => roster.others().every(({ peerId }) => neighbours.report(peerId) !== undefined),
  });
  return new Versions({
    overlay,
    charter,
    get network() {
      const active = charter();
      return active === undefined ? options.network : wireName(active);
    },
    votingSet: (uid, height) => votingSets.ruleOf(uid, height),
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
    manifestFormat: () => topology().manifestFormat(),
    times: state.times,
    evidence: state.evidence,
    reputation: state.reputation,
    task,
    checks: () => services().flatMap((service) => service.checkWeights ?? []),
    topology,
    keepers: () => [...roster.withServers.validators(), ...topology().partners()],
    peers,
    onCertified,
    problems,
    world,
    metrics,
    log,
  });
}

export const versionsService = ({ charter }: ValidatorContext, versions: Versions): Service => ({
  onCharter: (next) => versions.follow(next),
  loops: [
    { what: 'continue votes on versions', everyMs: 1_000, run: () => versions.tick() },
    { what: 'fetch the first certificates', everyMs: 1_000, run: (until) => versions.fetchFirstCertificates(until) },
    {
      what: 'measure versions',
      everyMs: 1_000,
      wakeup: versions.certified,
      run: (until) => versions.reports.measure(charter()?.models ?? [], until),
    },
  ],
  blocksInUse: () => versions.inUse(),
  stop: () => versions.stop(),
});
