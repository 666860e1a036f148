import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../../src/api/index.ts';
import { Pod } from '../../../../src/lib/kube/index.ts';
import { STAKE_KEY } from '../../../../src/operator/labels.ts';
import { voterStates } from '../../../../src/operator/network/voter-states.ts';

const [OLD, NEW] = [`02${'a'.repeat(64)}`, `02${'b'.repeat(64)}`];

it.each([
  ['has stopped once its validator has a pod with another key', NEW, true],
  ['may sign while its pod exists', OLD, false],
  ['may sign while its pod is missing, since that may have been deleted by force', undefined, false],
])('a revoked key %s', (_, podKey, isStopped) => {
  const reservation = {
    metadata: { annotations: { [ANNOTATIONS.revoked]: '2026-12-01T00:00:00Z' } },
    spec: { nodeRef: { namespace: 'default', name: 'flock-0' } },
  };
  const pod = podKey && { metadata: { annotations: { [STAKE_KEY]: podKey } } };
  const stores = { of: (kind: unknown) => ({ get: () => (kind === Pod ? pod : reservation) }) };
  const reports = { received: () => undefined, isListening: () => true };
  const states = voterStates('default/default', [], stores as never, reports, { lastVoteOf: () => undefined });
  expect(states.isStopped(OLD)).toBe(isStopped);
});
