/** Connects the served versions of Models with `code` to their serving pods. See ADR 158. */
import { predictorIdOf, serves } from '../../../api/index.ts';
import { isRecord, systemClock } from '../../../lib/base/index.ts';
import { streamOf } from '../../../lib/codec/index.ts';
import { streamSafetensors } from '../../../ml/pretrained/index.ts';
import type { CodePods } from '../../../ml/serving/index.ts';
import { type CharterModel, hasData } from '../../../network/membership/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import type { Tasks } from '../../learn/model-tasks.ts';
import type { StoredVersions } from '../../replicas/stored-versions.ts';
import type { Service } from '../../service.ts';
import { seedOfCode } from '../code-over-link.ts';
import { noiseTermsOf } from '../private-code.ts';
import type { ServingCaller } from './routes.ts';
import { ServingPod } from './serving-pod.ts';

export interface PredictorsComponents extends Pick<ValidatorContext, 'charter' | 'roster' | 'metrics' | 'events'> {
  readonly tasks: Tasks;
  readonly stored: Pick<StoredVersions, 'served'>;
}

export interface Predictors extends Service, CodePods {
  /** Whether pods may come. */
  readonly areExpected: () => boolean;
  readonly callerOf: (model: CharterModel, id: string) => ServingCaller | undefined;
}

export function buildPredictors({ charter, roster, metrics, events, tasks, stored }: PredictorsComponents): Predictors {
  /** By the uid of a Model, and then by the id of its predictor. */
  const pods = new Map<string, Map<string, ServingPod>>();
  const newPod = (model: string): ServingPod =>
    new ServingPod({
      clock: systemClock,
      onChange: () => events.emit('servingPods'),
      onBatch: (rows) => metrics.codeBatchRows.observe({ model }, rows),
    });
  const follow = (models: readonly CharterModel[]): void => {
    const self = roster.withServers.self();
    const before = new Map(pods);
    pods.clear();
    for (const { uid, name, spec, code } of models) {
      // Requests that began before a selector was changed go on, as long as the pod does.
      if (code?.predictors === undefined || !(before.has(uid) || (self && serves(self, spec)))) continue;
      pods.set(uid, new Map(code.predictors.map(({ id }) => [id, before.get(uid)?.get(id) ?? newPod(name)])));
    }
    for (const [uid, ofModel] of before) for (const [id, pod] of ofModel) if (!pods.get(uid)?.has(id)) pod.close();
  };

  return {
    onCharter: ({ models }) => follow(models),
    stop: async () => follow([]),
    areExpected: () => pods.size > 0,
    hasPod: (uid) => [...(pods.get(uid)?.values() ?? [])].some(({ hasJoined }) => hasJoined),
    callerOf(model, id) {
      const pod = pods.get(model.uid)?.get(id);
      if (pod === undefined || !hasData(model)) return undefined;
      const settings = (): object => {
        const { learning } = model.spec;
        const { index = 0, of = 1 } = tasks.get(model.uid)?.partition ?? {};
        return {
          ...{ seed: seedOfCode(model.uid), index, of, localSteps: learning.localSteps },
          ...{ commonRounds: true, privacy: learning.privacy && noiseTermsOf(learning.privacy) },
        };
      };
      return { pod, upload: model.code?.predictors?.find((one) => one.id === id)?.upload, settings };
    },
    async load(uid, { version, manifest, ...weights }, signal) {
      const model = charter()?.models.find((one) => one.uid === uid);
      const id = manifest.v === 2 ? predictorIdOf(manifest.sha256.data) : '';
      const pod = pods.get(uid)?.get(id);
      if (model === undefined || pod === undefined || manifest.v === 1)
        throw new Error('the code that has trained it has given no function predict');
      // The operator starts the pods of the version that is to answer a moment after the validators have chosen it.
      const isExpected = model.code?.predictors?.some((one) => one.id === id && one.isRunning);
      if (!isExpected && stored.served(model)?.cid.toString() !== version.cid)
        throw new Error('other code has trained it, and that runs only once you roll back to it, or promote it');
      const frozen = isRecord(manifest.description.code) ? manifest.description.code.frozen : undefined;
      const fields = { frozen, hasRows: roster.trainersOf(uid).self() !== undefined };
      await pod
        .load(version.cid, { fields, body: streamSafetensors(streamOf(weights)) }, signal)
        .catch((error: unknown) => {
          throw signal.aborted && !pod.hasJoined ? new Error('its serving pod has not joined') : error;
        });
      return {
        servable: { version, compute: (inputs, left) => pod.compute(version.cid, inputs, left) },
        isLoaded: () => pod.has(version.cid),
        unload: () => pod.unload(version.cid),
      };
    },
  };
}
