import { describe, expect, it } from 'vitest';
import { ModelSpec, type Release } from '../../../../src/api/index.ts';
import { checkRollback, rollbackTarget } from '../../../../src/cli/doctor/check-rollback.ts';
import type { Listed } from '../../../../src/client/cluster/list.ts';

const DATA = { source: { builtin: 'digits' } };
const MAPPING = { columns: [{ name: 'dose', factor: '1000' }] };
const named = (spec: object, more: object = {}) => [{ metadata: { name: 'x' }, spec, ...more }];
const models = (spec: object) => ({ models: named({ ...ModelSpec.parse({ data: DATA }), ...spec }) });

/** Without the last finding, which is always the same. */
function lines(to: Release, given: object): readonly string[] {
  const listed = { models: [], fleets: [], nodes: [], shards: [], networks: [], ...given } as Required<Listed>;
  return checkRollback(to, listed, 'default')
    .slice(0, -1)
    .map(({ level, message, fix }) => `${level}: ${message} ${fix}`);
}

describe('going back', () => {
  it.each(['0.4.0', '0.5.0'] as const)('to %s is free with the defaults', (to) => {
    expect(lines(to, models({}))).toEqual([expect.stringMatching(/^ok: /)]);
  });

  it.each<[Release, object, RegExp]>([
    [
      '0.5.0',
      models({ learning: { commonRounds: { maxShare: '0.5' } } }),
      /^error: .* learning.commonRounds, so .*murmur pull x/,
    ],
    ['0.5.0', models({ data: { ...DATA, minRows: 5 } }), /^error: .* data.minRows, .*Remove it/],
    [
      '0.5.0',
      models({ data: { ...DATA, ownFiles: [{ mapping: MAPPING }] } }),
      /^error: .*ownFiles.0.mapping, .*--no-mapping/,
    ],
    ['0.5.0', { nodes: named({ data: { mapping: MAPPING } }) }, /^error: ValidatorNode x has data.mapping/],
    ['0.5.0', { fleets: named({ template: { spec: { data: { mapping: MAPPING } } } }) }, /^error: ValidatorFleet x/],
    ['0.5.0', { nodes: named({}, { status: { conditions: [{ reason: 'WaitingForModel' }] } }) }, /^error: .*Wait/],
    [
      '0.5.0',
      { networks: named({ addresses: [{ addresses: ['a.example:443', 'b.example:4003'] }] }) },
      /a.example:443/,
    ],
    ['0.5.0', { ...models({ serving: { gate: {} } }), fleets: named({ suspend: true }) }, /^ok/],
    ['0.4.0', models({ serving: { gate: { promotion: 'Manual' } } }), /^error: .* serving.gate, .*Remove it/],
    ['0.4.0', models({ serving: { version: '400' } }), /^error: .*CID/],
    ['0.4.0', models({ versions: { history: 3 } }), /^warning: .*ignores/],
    ['0.4.0', models({ data: { ...DATA, columnEncoding: 'basic' } }), /Remove it/],
    ['0.4.0', models({ data: { ...DATA, columnEncoding: 'extended' } }), /murmur pull/],
    ['0.4.0', { shards: named({ versionCid: '400' }) }, /^error: ModelShard x/],
  ])('to %s, case %#', (to, given, expected) => {
    expect(lines(to, given)).toEqual([expect.stringMatching(expected)]);
  });

  it.each(['0.3.0', '0.6.0'])('is not checked for %s, which the tables do not reach', (release) => {
    expect(() => rollbackTarget(release)).toThrow(`cannot check ${release}`);
  });
});
