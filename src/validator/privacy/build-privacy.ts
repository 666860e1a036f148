import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { hasCommonRounds } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import type { Versions } from '../versions/versions.ts';
import { LostSteps } from './lost-steps.ts';
import { privacyGate } from './privacy-gate.ts';
import { StepLeases } from './step-leases.ts';

export interface PrivacyComponents
  extends Pick<ValidatorContext, 'charter' | 'neighbours' | 'topology' | 'options' | 'world'> {
  readonly tasks: Tasks;
  readonly versions: Pick<Versions, 'certifyLast'>;
}

export interface Privacy extends Service {
  /** The steps of one round of a Model with code. See StepLease.next. */
  readonly takeSteps: (model: CharterModel, signal: AbortSignal) => Promise<number>;
}

/** Trains models with `learning.privacy` on the steps that the operator leases, and reports how many are left. */
export function buildPrivacy(components: PrivacyComponents): Privacy {
  const { charter, neighbours, topology, tasks, versions, options, world } = components;
  // Not from `world`: two processes with one holder would take the same steps.
  const leases = new StepLeases(() => randomBytes(16).toString('hex'));
  const lostSteps = new LostSteps(path.join(options.stateDir, 'models'), world.disk);
  const count = () =>
    lostSteps.save(
      (charter()?.models ?? []).flatMap(({ uid, privacy }) =>
        privacy ? { uid, own: leases.of(uid).report, leases: privacy.leases } : [],
      ),
    );
  const informed = new WeakSet<object>();
  /** A restored cluster would hand out steps a second time. So each run of a study first learns what its owner has signed for. */
  const knowsSpent = (uid: string): boolean => {
    const task = tasks.get(uid);
    if (task === undefined || charter()?.joint === undefined || !hasCommonRounds(task.model.spec) || informed.has(task))
      return true;
    const signed = task.loop?.common?.signedSteps;
    if (signed === undefined) return false;
    leases.of(uid).startAbove(signed);
    informed.add(task);
    return true;
  };
  const gate = privacyGate({
    knowsSpent,
    task: (uid) => tasks.get(uid),
    lease: (uid) => leases.of(uid),
    reports: (uid) => neighbours.reportsOf(uid),
    isAwaited: (uid) => topology().isAwaited(uid),
    certifyAt: (uid, height) => versions.certifyLast(uid, height),
  });
  const leaseOf = ({ uid }: CharterModel): Pick<ModelReport, 'privacy'> => {
    const task = tasks.get(uid);
    if (!task?.learner || !task.model.spec.learning.privacy) return {};
    // Without a report it gets no lease.
    if (!knowsSpent(uid)) return {};
    const lost = lostSteps.of(uid);
    return { privacy: { ...leases.of(uid).report, ...(lost > 0 && { lost }) } };
  };
  return {
    onCharter: ({ models }) => leases.follow(models),
    loops: [{ what: 'count the steps that are left', everyMs: 1_000, run: count }],
    stop: count,
    gate,
    modelReport: leaseOf,
    modelStatus: leaseOf,
    takeSteps: ({ uid, spec: { learning } }, signal) =>
      leases.of(uid).next(learning.localSteps, learning.privacy?.steps ?? 0, signal),
  };
}
