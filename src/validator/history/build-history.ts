/** Keeps the history of each model up to date, and tells the other members about it. */
import type { CID } from 'multiformats/cid';
import { everyAgeOf, hasCommonRounds, hasOwnProbe, historyLengthOf, servingPolicyOf } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import { sha256OfJson } from '../../ml/learning/index.ts';
import { type Manifest, parseBlockCid } from '../../network/chunks/index.ts';
import { type CharterModel, hasData, MAX_CHARTER_MODELS, rollbacksOf } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keptModels } from '../duties.ts';
import { claimOf } from '../learn/loops/common-rounds/certified.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { HistoryReplicas } from '../replicas/history-replicas.ts';
import type { Service } from '../service.ts';
import type { Versions } from '../versions/versions.ts';
import { Wakeup } from '../wakeup.ts';
import { describeVersion, listVersions, type VersionSources } from './describe-versions.ts';
import { hearTrainers } from './hear-trainers.ts';
import { nextHistory } from './next-history.ts';
import type { Candidate, HistoryWorld } from './types.ts';
import { opinionOf } from './verdict.ts';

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
  const { world, log, state, roster, neighbours, problems, events, tasks } = components;
  const { stored, reports: measured } = components.versions;
  const { holdings } = components.chunks;
  const { history, certificates, times } = state;
  const sources: VersionSources = { holdings, certificates, times, stored, measured, tasks };
  /** By uid: when this process first saw the present generation of a model. */
  const seen = new Map<string, { readonly generation: number; readonly at: number }>();

  const listenedMs = ({ uid, generation }: CharterModel): number => {
    const known = seen.get(uid);
    if (known?.generation === generation) return world.monotonic() - known.at;
    dropOldest(seen.set(uid, { generation, at: world.monotonic() }), MAX_CHARTER_MODELS);
    return 0;
  };

  const candidateOf = (uid: string, cid: CID): Candidate | undefined => {
    const [version, manifest] = [describeVersion(uid, cid, sources), holdings.get(cid)?.manifest];
    if (version === undefined || manifest === undefined) return undefined;
    // In common rounds the loss can rise within a run, since it is a mean of the members that were there.
    const validationLoss = manifest.v === 2 && claimOf(manifest) === undefined ? manifest.validationLoss : undefined;
    return { version, runDigest: runDigestOf(manifest), validationLoss, score: measured.scoreOf(version.cid) };
  };

  /** What a trainer needs before the gate can judge its present data; see ModelReport.awaits. */
  const awaitedBy = ({ uid, code }: CharterModel, candidate: CID | undefined): ModelReport['awaits'] => {
    const run = tasks.get(uid)?.run;
    if (run === undefined) return code?.isFinished ? undefined : 'data';
    const manifest = candidate && holdings.get(candidate)?.manifest;
    return manifest?.v === 2 && manifest.sha256.data !== run.sha256.data ? 'version' : undefined;
  };

  const rollbackOf = (uid: string): HistoryWorld['rollback'] => {
    const restored = stored.restored(uid);
    return {
      restored: restored && { cid: restored.cid.toString(), age: restored.age },
      isWithdrawn({ cid: text, age }) {
        const cid = parseBlockCid(text);
        return cid !== undefined && stored.isWithdrawn(uid, { cid, age });
      },
    };
  };

  const observe = (model: CharterModel): HistoryWorld => {
    const { uid, spec } = model;
    const { kind } = servingPolicyOf(spec);
    // Until the owner's trainers have chosen the best version, the newest one only stands in for it.
    const isUnchosen = hasOwnProbe(spec.data) && kind !== 'latest' && stored.best(uid) === undefined;
    const [candidate, pinned] = [isUnchosen ? undefined : stored.candidate(uid), stored.pinned(model)];
    const trainers = roster.trainersOf(uid);
    const task = tasks.get(uid);
    const newestAge = stored.newest(uid)?.manifest.age ?? 0;
    return {
      ...hearTrainers(model, {
        self: trainers.self()?.peerId,
        trainers: trainers.validators(),
        isJoint: components.charter()?.joint !== undefined,
        hasOwnData: spec.data?.partition === 'own',
        isConvicted: (peer) => state.reputation.isConvicted(peer),
        reportOf: (peer) => neighbours.report(peer),
        listenedMs: listenedMs(model),
      }),
      // Validators never see the rows of code, so they cannot wait to hear whether these have changed.
      hasOwnProbe: hasOwnProbe(spec.data) && spec.code === undefined,
      hasUnseenRows: spec.code !== undefined,
      isPinned: kind === 'pinned',
      gate: spec.serving?.gate,
      length: historyLengthOf(spec),
      candidate: candidate && candidateOf(uid, candidate.cid),
      presentScoreOf: (cid) => (spec.code === undefined ? measured.earlierScoreOf(uid, cid) : 'none'),
      isOfPresentData:
        task?.model.generation === model.generation &&
        awaitedBy(model, candidate?.cid) === undefined &&
        !awaitsTraining(task, candidate?.age ?? 0, newestAge),
      pinned: pinned && describeVersion(uid, pinned.cid, sources),
      newestAge,
      ownDataAge: task?.ownData?.findings.age,
      chartered: model.history,
      isReadingManifests: !stored.hasReadManifests(uid),
      runDigestOf(text) {
        const cid = parseBlockCid(text);
        const manifest = cid && holdings.get(cid)?.manifest;
        return manifest && runDigestOf(manifest);
      },
      isLost(text) {
        const cid = parseBlockCid(text);
        return cid === undefined || stored.isLost(cid);
      },
      rollback: rollbacksOf(model) === 0 ? undefined : rollbackOf(uid),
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
  const advanceAndSave = async (): Promise<void> => {
    advanceAll();
    if (!history.isSaved) await problems.writing('history', () => history.save());
  };

  const wakeup = new Wakeup(world.sleep);
  events.on('certified', () => wakeup.wake());
  events.on('measured', () => wakeup.wake());
  return {
    onCharter: advanceAll,
    loops: [{ what: 'keep the history of versions', everyMs: 1_000, wakeup, run: advanceAndSave }],
    modelReport({ uid }) {
      // A task can still have the model of an earlier charter, whose spec must not undo a rollback.
      const model = components.charter()?.models.find((one) => one.uid === uid);
      if (model === undefined || !hasData(model)) return {};
      // Without this, a version that was certified a moment ago would be reported as held back.
      const observed = advance(model);
      const versions = listVersions(model, history.of(uid), sources).filter(
        ({ cid }) => !components.replicas.historyReplicas.isOutOfReach(cid),
      );
      // The operator would forget the versions that such a list lacks.
      const isPartial = !stored.hasReadManifests(uid);
      const opinion = observed.ownWeight > 0n ? opinionOf(history.of(uid), observed) : {};
      const awaits = awaitedBy(model, stored.candidate(uid)?.cid);
      return {
        ...(versions.length > 0 && !isPartial && { versions }),
        ...opinion,
        ...(opinion.approves !== undefined && awaits !== undefined && { awaits }),
      };
    },
    // A version of code that was measured a moment ago cannot be measured again once its training pod is gone.
    stop: advanceAndSave,
  };
}

/** A version that a bad file has spoiled may look good enough on the repaired one. It must wait until training has found no better one. */
function awaitsTraining({ model: { spec }, ownData, loop }: ModelTask, version: number, newestAge: number): boolean {
  const rowsAge = ownData?.findings.age ?? -1;
  // At a target that the version meets, no training follows.
  if (spec.learning.stopAtTarget || version > rowsAge) return false;
  if (hasCommonRounds(spec)) return !(loop?.common?.isAtPlateau || loop?.common?.isFinal);
  // Epochs and a privacy budget do not count anew with new rows, so no further version may come.
  return (spec.learning.epochs ?? spec.learning.privacy) === undefined && newestAge <= rowsAge + everyAgeOf(spec);
}

const runDigests = new WeakMap<Manifest, string>();

/** Manifests of format 1 say nothing about their data, so all of them count as one run. */
function runDigestOf(manifest: Manifest): string {
  if (manifest.v === 1) return '';
  // Common rounds say when any member last got new rows, so that those of another owner must pass the gate too.
  const claim = claimOf(manifest);
  const rows = claim === undefined ? [] : [claim.state.rowsAge];
  const digest = runDigests.get(manifest) ?? sha256OfJson([manifest.sha256, manifest.base?.toString(), ...rows]);
  runDigests.set(manifest, digest);
  return digest;
}
