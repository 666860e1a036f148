/** Puts invited and enlisted workers into the charter. Pure. */
import { MAX_WORKERS } from '../../api/index.ts';
import type { CharterModel, CharterWorker } from '../../network/membership/index.ts';
import type { CharterPart } from '../network/part.ts';
import { type Entry, isExpired } from './entries.ts';
import { enlistedOf } from './hiring/enlisted.ts';
import type { HiringState } from './hiring/world.ts';

interface Applicant {
  readonly modelUid: string;
  readonly worker: CharterWorker;
}

/**
 * The spec in the charter decides. In a joint network, that is the agreed one.
 * @param hostOf the validator behind the Service of a Model's workers
 * @param now unix ms
 */
export function workersPart(
  entries: readonly Entry[],
  hostOf: (model: string) => string | undefined,
  now: number,
  hired?: HiringState,
): CharterPart {
  const current = entries.filter((entry) => !isExpired(entry, now));
  return {
    content(content, { recorded }) {
      const open = new Set(content.models.flatMap(({ uid, spec }) => (spec.learning.workers ? uid : [])));
      if (open.size === 0) return content;
      const hiring = content.models.flatMap(({ uid, spec }) =>
        spec.learning.workers?.admit === 'Enlisted' ? uid : [],
      );
      const applicants = [
        ...current.flatMap((entry) => (open.has(entry.modelUid) ? { ...entry, worker: charterWorker(entry) } : [])),
        ...enlistedIn(hired, recorded).filter(({ modelUid }) => hiring.includes(modelUid)),
      ];
      const taken = new Set(content.members.map(({ peerId }) => peerId));
      const admitted = applicants
        .filter(({ worker: { peerId } }) => !taken.has(peerId) && taken.add(peerId))
        .slice(0, MAX_WORKERS);
      return { ...content, models: content.models.map((model) => withWorkers(model, admitted, hostOf(model.name))) };
    },
    requeueAfterMs: current.reduce((least, { notAfter }) => Math.min(least, Date.parse(notAfter) - now), Infinity),
  };
}

/** Until the contract has been read, as after a restart, those of the last charter stay. */
function enlistedIn(hired: HiringState | undefined, recorded: readonly CharterModel[]): readonly Applicant[] {
  if (hired === undefined) return [];
  if (hired.hiring !== undefined) return enlistedOf(hired.hiring).filter(({ out }) => out === undefined);
  return recorded.flatMap(({ uid, workers = [] }) =>
    workers.flatMap((worker) => (worker.deposit ? { modelUid: uid, worker } : [])),
  );
}

function withWorkers(
  model: CharterModel,
  admitted: readonly Applicant[],
  workersHost: string | undefined,
): CharterModel {
  const { spec, uid } = model;
  if (spec.learning.workers === undefined) return model;
  // Only the operator needs these.
  const { service: _, address: __, ...settings } = spec.learning.workers;
  const workers = admitted.filter(({ modelUid }) => modelUid === uid).map(({ worker }) => worker);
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
