import { type Accepts, modelUid, readSpec, withForm } from '../../api/index.ts';
import type { Existing } from '../../lib/kube/index.ts';
import type { Address, ChainView } from '../../market/chain/index.ts';
import type { Charter, CharterJob, CharterModel } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import type { Action } from '../reconcile/action.ts';
import { charterJobs } from './charter-jobs.ts';
import { type JobModel, jobModelName, jobUid, type Match, matchJobs, scopeOf } from './match.ts';
import { isModelOf, type JobNetwork, jobFormOf, jobIdOf, planJobModels } from './models.ts';
import { type Applicant, jobsWithRoom, withoutRoom } from './room.ts';
import { type RecordedStarts, startsOf, startsToRecord } from './starts.ts';

/** What the jobs of a network depend on. */
export interface JobsWorld {
  readonly network: JobNetwork;
  /** Undefined while the chain cannot be read. */
  readonly view: ChainView | undefined;
  readonly accepts: Accepts | undefined;
  readonly ourKeys: readonly Address[];
  /** The Models of the network. */
  readonly models: readonly Existing<Model>[];
  /** Whether the namespace has a Model of this name. */
  readonly hasModel: (name: string) => boolean;
  readonly recorded: Pick<Charter, 'chain' | 'models'> | undefined;
  readonly nowSeconds: number;
}

export interface JobsPlan {
  readonly matches: readonly Match[];
  /** `Charter.chain.work`. */
  readonly work: readonly CharterJob[];
  readonly starts: RecordedStarts;
  /** The Models for the charter, with the specs of their jobs whatever the objects say. */
  readonly models: readonly Model[];
  /** In a joint network: models whose Model was deleted. They stay as they were until it is created again, so that their versions are kept. */
  readonly awaited: readonly CharterModel[];
  readonly actions: readonly Action[];
}

/** Matches the jobs of a view with the Models of a network. Without a view, everything stays as the recorded charter has it. */
export function planJobs(world: JobsWorld): JobsPlan {
  const { view, accepts, network, models, recorded } = world;
  const name = view?.network ?? recorded?.chain?.network ?? '';
  const scope = view === undefined ? recordedScope(world) : scopeOf(view);
  const isJoint = network.quorum !== undefined;
  const before = recorded?.chain?.network === name ? recorded.chain.work : [];
  const objectOf = (wanted: JobModel) => models.find((model) => isModelOf(model, wanted));
  const isTaken = (wanted: JobModel): boolean => objectOf(wanted) === undefined && world.hasModel(wanted.name);
  const liveOf = (wanted: JobModel) => [objectOf(wanted)].find((one) => one?.metadata.deletionTimestamp === undefined);
  const uidOf = ({ model }: Match): string | undefined => {
    const object = model && liveOf(model);
    return network.quorum === undefined ? object && modelUid(object) : model?.uid;
  };
  const recordedSpec = (uid: string | undefined) => recorded?.models.find((model) => model.uid === uid)?.spec;
  const newerSpecOf = ({ id }: { readonly id: number }) => {
    const spec = recordedSpec(before.find((job) => job.id === id)?.model);
    return readSpec(spec).problem === undefined ? undefined : spec;
  };
  // A new deployment can have the same name, and numbers its jobs anew.
  const isSameDeployment = view === undefined || view.genesis === recorded?.chain?.genesis;
  const { stuck = [], interrupted = [] } = (isSameDeployment ? recorded?.chain : undefined) ?? {};
  const starts = startsOf(models, scope, { stuck, interrupted }, world.nowSeconds);
  const matched = view === undefined ? [] : matchJobs({ ...world, view, isJoint, newerSpecOf, ...starts });
  const listed = view === undefined ? before : charterJobs(matched, { view, accepts, uidOf, recorded: before });
  const byId = new Map(matched.map((match) => [match.job.id, match]));
  const wantedBy = ({ id, model: uid }: CharterJob): JobModel | undefined => {
    if (byId.has(id)) return byId.get(id)?.model;
    const spec = recordedSpec(uid);
    return spec && { name: jobModelName(id), uid: jobUid(id, scope), spec };
  };
  const applicants = listed.map((entry): Applicant => {
    const one = wantedBy(entry);
    // With the job's own spec, it has the same size at all owners, and before its Model exists.
    const model = one && { metadata: { name: one.name }, spec: one.spec, status: liveOf(one)?.status };
    return { entry, match: byId.get(entry.id), model };
  });
  const others = models.filter((model) => jobIdOf(model) === undefined);
  const admitted = view && jobsWithRoom(applicants, { view, ourKeys: world.ourKeys, others });
  const hasRoom = ({ id }: { readonly id: number }): boolean => admitted?.has(id) ?? true;
  const matches = matched.map((match) => (match.model && !hasRoom(match.job) ? withoutRoom(match) : match));
  const work = listed.filter(hasRoom);
  const wanted = work.flatMap((entry) => wantedBy(entry) ?? []);
  const present = wanted.flatMap((one) => {
    const model = liveOf(one);
    // A model without its job in the charter would be trained without any limit.
    const isListed = model !== undefined && work.some((job) => job.model === modelUid(model));
    return isListed ? [withForm(model, jobFormOf(one, network, model.spec))] : [];
  });
  const isAwaited = ({ uid }: CharterModel): boolean =>
    wanted.some((one) => one.uid === uid && !isTaken(one)) && !present.some((model) => modelUid(model) === uid);
  return {
    matches: matches.map((match) => (match.model && isTaken(match.model) ? blocked(match) : match)),
    work,
    starts: view === undefined ? { stuck, interrupted } : startsToRecord(starts, byId, world.nowSeconds),
    models: present,
    awaited: (network.quorum !== undefined && recorded?.models.filter(isAwaited)) || [],
    actions: view === undefined ? [] : planJobModels(wanted, network, models, isTaken),
  };
}

/** A charter does not name the release of the contracts, but the uids of its jobs show it. */
function recordedScope({ recorded, models }: JobsWorld): string {
  if (recorded?.chain === undefined) return '';
  const { network, work } = recorded.chain;
  const scope = scopeOf({ ...recorded.chain, contractsRelease: '0.4.0' });
  const isUsed = work.some(({ id, model }) => {
    const wanted = { name: jobModelName(id), uid: jobUid(id, scope) };
    return model === wanted.uid || models.some((one) => isModelOf(one, wanted));
  });
  return isUsed ? scope : network;
}

const blocked = ({ job, phase }: Match): Match => ({
  job,
  phase: phase === 'Ended' ? phase : 'Waiting',
  message: `Model ${jobModelName(job.id)} exists, but does not belong to this job. Delete it, or create it again under another name.`,
});
