/** Keeps the history of each model up to date, and tells the other members about it. */
import type { CID } from 'multiformats/cid';
import { historyLengthOf } from '../../api/index.ts';
import { sha256OfJson } from '../../ml/learning/index.ts';
import { type Manifest, parseBlockCid } from '../../network/chunks/index.ts';
import { type CharterModel, hasData } from '../../network/membership/index.ts';
import { cappedWeights } from '../../network/trust/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { HistoryReplicas } from '../replicas/history-replicas.ts';
import type { Service } from '../service.ts';
import type { Versions } from '../versions/versions.ts';
import { Wakeup } from '../wakeup.ts';
import { describeVersion, listVersions, type VersionSources } from './describe-versions.ts';
import { nextHistory } from './next-history.ts';
import type { Candidate, HistoryWorld, Opinion } from './types.ts';
import { opinionOf } from './verdict.ts';

/** A validator that has heard no other trainer for this time after its start decides without them. */
const LISTEN_MS = 10_000;

export interface HistoryComponents
  extends Pick<
    ValidatorContext,
    'world' | 'log' | 'state' | 'charter' | 'roster' | 'neighbours' | 'problems' | 'events'
  > {
  readonly chunks: Pick<Chunks, 'holdings'>;
  readonly versions: Pick<Versions, 'stored' | 'reports'>;
  readonly replicas: { readonly historyReplicas: Pick<HistoryReplicas, 'isOutOfReach'> };
  readonly tasks: Tasks;
}

export function buildHistory(components: HistoryComponents): Service {
  const { world, log, state, problems, events, tasks } = components;
  const { stored, reports: measured } = components.versions;
  const { holdings } = components.chunks;
  const { history, certificates, times } = state;
  const sources: VersionSources = { holdings, certificates, times, stored, measured, tasks };
  const startedAt = world.monotonic();

  const candidateOf = (uid: string, cid: CID): Candidate | undefined => {
    const [version, manifest] = [describeVersion(uid, cid, sources), holdings.get(cid)?.manifest];
    if (version === undefined || manifest === undefined) return undefined;
    const validationLoss = manifest.v === 2 ? manifest.validationLoss : undefined;
    return { version, runDigest: runDigestOf(manifest), validationLoss, score: measured.scoreOf(version.cid) };
  };

  const observe = (model: CharterModel): HistoryWorld => {
    const { uid, spec } = model;
    const [candidate, pinned] = [stored.candidate(uid), stored.pinned(model)];
    const { isAnyHeard, ...trainers } = trainersOf(model, components);
    return {
      ...trainers,
      gate: spec.serving?.gate,
      length: historyLengthOf(spec),
      candidate: candidate && candidateOf(uid, candidate.cid),
      pinned: pinned && describeVersion(uid, pinned.cid, sources),
      newestAge: stored.newest(uid)?.manifest.age ?? 0,
      ownDataAge: tasks.get(uid)?.ownData?.findings.age,
      isListening: !isAnyHeard && world.monotonic() - startedAt < LISTEN_MS,
      chartered: model.history,
      runDigestOf(text) {
        const cid = parseBlockCid(text);
        const manifest = cid && holdings.get(cid)?.manifest;
        return manifest && runDigestOf(manifest);
      },
      isLost(text) {
        const cid = parseBlockCid(text);
        return cid === undefined || stored.isLost(cid);
      },
      now: world.now(),
    };
  };

  const advance = (model: CharterModel): HistoryWorld => {
    const observed = observe(model);
    const before = history.of(model.uid);
    const next = nextHistory(before, observed);
    history.set(model.uid, next);
    const replaced = next.earlier[0];
    if (replaced !== undefined && replaced.cid === before.approved?.cid) {
      log.info({ model: model.name, age: next.approved?.age, earlier: replaced.age }, 'another version is approved');
      events.emit('news');
    }
    return observed;
  };
  const advanceAll = (): void => {
    for (const model of keptModels(components).filter(hasData)) advance(model);
  };
  const save = async (): Promise<void> => {
    if (!history.isSaved) await problems.writing('history', () => history.save());
  };

  const wakeup = new Wakeup(world.sleep);
  events.on('certified', () => wakeup.wake());
  return {
    onCharter: advanceAll,
    loops: [
      {
        what: 'keep the history of versions',
        everyMs: 1_000,
        wakeup,
        run: () => {
          advanceAll();
          return save();
        },
      },
    ],
    modelReport({ uid }) {
      // A task can still have the model of an earlier charter, whose spec must not undo a rollback.
      const model = components.charter()?.models.find((one) => one.uid === uid);
      if (model === undefined || !hasData(model)) return {};
      // Without this, a version that was certified a moment ago would be reported as held back.
      const observed = advance(model);
      const versions = listVersions(model, history.of(uid), sources).filter(
        ({ cid }) => !components.replicas.historyReplicas.isOutOfReach(cid),
      );
      return {
        ...(versions.length > 0 && { versions }),
        ...(observed.ownWeight > 0n && opinionOf(history.of(uid), observed)),
      };
    },
    stop: save,
  };
}

/** The trainers of this validator's owner. Other owners have no say in what answers here. */
function trainersOf(
  { uid, generation }: CharterModel,
  { roster, neighbours }: Pick<HistoryComponents, 'roster' | 'neighbours'>,
): Pick<HistoryWorld, 'opinions' | 'ownWeight' | 'totalWeight'> & { readonly isAnyHeard: boolean } {
  const trainers = roster.trainersOf(uid);
  // In a joint network, only the seats of an owner have weight.
  const weighted = cappedWeights(trainers.validators()).map((one) => ({ ...one, weight: BigInt(one.weight || 1) }));
  const opinions = weighted.flatMap(({ peerId, weight }): readonly Opinion[] => {
    const report = neighbours.report(peerId)?.models.find((one) => one.uid === uid);
    return report?.generation === generation && trainers.isValidator(peerId) ? [{ ...report, weight }] : [];
  });
  const others = trainers.others();
  return {
    opinions,
    ownWeight: weighted.find(({ peerId }) => peerId === trainers.self()?.peerId)?.weight ?? 0n,
    totalWeight: weighted.reduce((sum, { weight }) => sum + weight, 0n),
    isAnyHeard: others.length === 0 || others.some(({ peerId }) => neighbours.report(peerId) !== undefined),
  };
}

const runDigests = new WeakMap<Manifest, string>();

/** Manifests of format 1 say nothing about their data, so all of them count as one run. */
function runDigestOf(manifest: Manifest): string {
  if (manifest.v === 1) return '';
  const digest = runDigests.get(manifest) ?? sha256OfJson([manifest.sha256, manifest.base?.toString()]);
  runDigests.set(manifest, digest);
  return digest;
}
