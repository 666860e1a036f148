/** Puts invited workers into the charter. Pure. */
import { MAX_WORKERS } from '../../api/index.ts';
import type { CharterModel, CharterWorker } from '../../membership/index.ts';
import type { CharterPart } from '../network/part.ts';
import { type Entry, isExpired } from './entries.ts';

/**
 * The spec in the charter decides. In a joint network, that is the agreed one.
 * @param hostOf the validator behind the Service of a Model's workers
 * @param now unix ms
 */
export function workersPart(
  entries: readonly Entry[],
  hostOf: (model: string) => string | undefined,
  now: number,
): CharterPart {
  const current = entries.filter((entry) => !isExpired(entry, now));
  return {
    content(content) {
      const open = new Set(content.models.flatMap(({ uid, spec }) => (spec.learning.workers ? uid : [])));
      if (open.size === 0) return content;
      const members = new Set(content.members.map(({ peerId }) => peerId));
      const admitted = current
        .filter(({ modelUid, peerId }) => open.has(modelUid) && !members.has(peerId))
        .slice(0, MAX_WORKERS);
      return { ...content, models: content.models.map((model) => withWorkers(model, admitted, hostOf(model.name))) };
    },
    requeueAfterMs: current.reduce((least, { notAfter }) => Math.min(least, Date.parse(notAfter) - now), Infinity),
  };
}

function withWorkers(model: CharterModel, admitted: readonly Entry[], workersHost: string | undefined): CharterModel {
  const { spec, uid } = model;
  if (spec.learning.workers === undefined) return model;
  // Only the operator needs these.
  const { service: _, address: __, ...settings } = spec.learning.workers;
  const workers = admitted.filter(({ modelUid }) => modelUid === uid).map(charterWorker);
  return {
    ...model,
    spec: { ...spec, learning: { ...spec.learning, workers: settings } },
    ...(workers.length > 0 && { workers, ...(workersHost && { workersHost }) }),
  };
}

const charterWorker = ({ peerId, name, notAfter, dropped }: Entry): CharterWorker => ({
  peerId,
  name,
  notAfter: Math.floor(Date.parse(notAfter) / 1000),
  ...(dropped !== undefined && { dropped: true }),
});
