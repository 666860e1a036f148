/** A Model with code, its validators and their training pods. */
import { type Model, ValidatorNode } from '../../../../src/api/index.ts';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { planPods } from '../../../../src/operator/code/plan.ts';
import type { CodeWorld, Trainer } from '../../../../src/operator/code/world.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { NOW } from '../cluster.ts';
import { modelWith } from '../model/reporting-fleet.ts';

export const RUNTIME = { name: 'torch', image: 'trainer:1', command: ['python', 'train.py'] };
export const UPLOAD = { cid: `bafyreia${'a'.repeat(51)}`, file: 'my-app' };

export const codeSpec = (code: object = {}) => ({
  data: undefined,
  learning: { strategy: 'gossip' },
  code: { runtime: 'torch', ...code },
});
export const codeModel = (code: object = {}): Model => modelWith(codeSpec(code));

const at = (ms: number): string => new Date(ms).toISOString();

export function trainer(name: string, spec: object = {}, metadata: object = {}, reason = 'Reconciled'): Trainer {
  const status = reason === 'Reconciled' ? 'True' : 'False';
  const node = ValidatorNode.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorNode',
    metadata: { name, namespace: 'garden', uid: `uid-${name}`, ...metadata },
    spec: { runtimes: [RUNTIME], ...spec },
    status: { conditions: [{ type: 'PodReady', status, reason, message: '', lastTransitionTime: at(NOW) }] },
  });
  return { node, exclusiveClaims: new Set(), hasEnded: false };
}

export const withRuntime = (more: object): Trainer => trainer('a', { runtimes: [{ ...RUNTIME, ...more }] });

export function worldOf(more: Partial<CodeWorld> = {}): CodeWorld {
  const model = more.model ?? codeModel();
  return {
    trainers: [trainer('a')],
    pods: [],
    tokenDigest: 'd'.repeat(64),
    isChartered: true,
    protected: { secrets: new Set(['a-stake']), claims: new Set(['a-data']), serviceAccounts: new Set() },
    setting: { image: 'murmuration:1' },
    now: NOW,
    ...more,
    model,
    code: model.spec.code!,
  };
}

export const created = (world: CodeWorld): readonly Pod[] =>
  planPods(world).flatMap((action) => (action.do === 'create' ? [action.object as Pod] : []));

export const verbs = (world: CodeWorld): readonly string[] => planPods(world).map((action) => action.do);

/** The world after its new pods were created and cached with this status. */
export function started(world: CodeWorld, status: object = { phase: 'Running' }): CodeWorld {
  const pods = created(world).map((pod) => {
    const metadata = { ...pod.metadata, uid: `uid-${pod.metadata.name}`, creationTimestamp: at(world.now) };
    return trimPod({ ...pod, metadata, status } as Existing<Pod>);
  });
  return { ...world, pods: [...world.pods, ...pods] };
}

/** The status of a pod whose code has ended at this time. */
export function exited(exitCode: number, time = NOW, more: object = {}): object {
  const terminated = { exitCode, startedAt: at(time), finishedAt: at(time), ...more };
  return {
    phase: exitCode === 0 ? 'Succeeded' : 'Failed',
    containerStatuses: [{ name: 'code', state: { terminated } }],
  };
}
