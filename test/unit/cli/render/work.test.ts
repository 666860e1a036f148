import { describe, expect, it } from 'vitest';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { workText } from '../../../../src/cli/render/work.ts';
import { totalWorkText } from '../../../../src/ui/page/work.ts';
import { viewOf } from '../../../../src/ui/view.ts';
import { condition, model, now, readyNode } from '../fleet/objects.ts';

const work = { model: 'digits', claimed: 900, audited: 20, failed: 2, credited: 720 };
const unaudited = { reason: 'NativeRuntime', message: 'Remove the GPU.' };
const listed = {
  fleets: [],
  shards: [],
  models: [model({ conditions: [condition('Audited', 'False', unaudited.reason, 300, unaudited.message)] })],
  nodes: [
    readyNode('flock-0', { work: [work] }),
    readyNode('flock-1', { work: [{ model: 'digits', claimed: 0, audited: 0, failed: 0, credited: 0, unaudited }] }),
  ],
};

describe('audited work', () => {
  it('is a table of murmur status, with the reasons for unaudited work', () => {
    expect(workText(fleetState(listed, now), 100)).toEqual([
      'Training steps of the last day:',
      'VALIDATOR  MODEL   CLAIMED  AUDITED  FAILED  CREDITED',
      'flock-0    digits  900      20       2       720',
      'flock-1    digits  0        0        0       unaudited: NativeRuntime',
      '! Model digits: NativeRuntime: Remove the GPU.',
    ]);
  });

  it('is not mentioned without audits', () => {
    expect(workText(fleetState({ ...listed, models: [model()], nodes: [readyNode('flock-0')] }, now), 100)).toEqual([]);
  });

  it('is on the web page', () => {
    const [network] = viewOf(listed, [], now).networks;
    const all = network!.validators.flatMap((one) => one.work ?? []);
    expect(totalWorkText(all)).toBe('900 steps claimed, 20 audited, 2 failed, 720 credited');
    expect(network?.models[0]?.warnings).toEqual(['Audits: Remove the GPU.']);
  });
});
