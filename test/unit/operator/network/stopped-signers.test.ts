import { describe, expect, it } from 'vitest';
import type { Change, Pod } from '../../../../src/lib/kube/index.ts';
import { STAKE_KEY } from '../../../../src/operator/labels.ts';
import { StoppedSigners } from '../../../../src/operator/network/stopped-signers.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';

/** A change of the pod `flock-0`, as the cache has it. @param left what its signer has left behind */
function change(phase: string, left?: string, type: Change<Pod>['type'] = 'updated'): Change<Pod> {
  const state = left === undefined ? { running: {} } : { terminated: { exitCode: 0, message: left } };
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'flock-0',
      namespace: 'garden',
      uid: 'u',
      resourceVersion: '1',
      annotations: { [STAKE_KEY]: '02ab' },
    },
    spec: { containers: [] },
    status: { phase, initContainerStatuses: [{ name: 'signer', state }] },
  };
  return { type, object: trimPod(object as never) } as Change<Pod>;
}

describe('the last votes of a signer that has stopped', () => {
  const left = JSON.stringify({ v: 1, votes: { 'uid-1': 500 } });

  it('are known once its pod has ended', () => {
    const signers = new StoppedSigners();
    signers.onChange(change('Running'));
    expect(signers.lastVoteOf('02ab', 'uid-1')).toBeUndefined();
    signers.onChange(change('Succeeded', left));
    signers.onChange(change('Succeeded', left, 'deleted'));
    expect([signers.lastVoteOf('02ab', 'uid-1'), signers.lastVoteOf('02ab', 'uid-2')]).toEqual([500, undefined]);
  });

  it('are unknown again when another pod votes with its key, or only the container was started again', () => {
    const signers = new StoppedSigners();
    signers.onChange(change('Running', left));
    expect(signers.lastVoteOf('02ab', 'uid-1')).toBeUndefined();
    signers.onChange(change('Failed', left));
    signers.onChange(change('Pending'));
    signers.onChange(change('Running', undefined, 'deleted'));
    expect(signers.lastVoteOf('02ab', 'uid-1')).toBeUndefined();
  });

  it.each([
    '',
    'no such file',
    '{"v":1,"votes":{"uid-1":5',
    '{"v":2}',
    '{"v":1,"votes":{"uid-1":-1}}',
    'x'.repeat(5000),
  ])('are unknown if it has left %j', (text) => {
    const signers = new StoppedSigners();
    signers.onChange(change('Failed', text));
    expect(signers.lastVoteOf('02ab', 'uid-1')).toBeUndefined();
  });
});
