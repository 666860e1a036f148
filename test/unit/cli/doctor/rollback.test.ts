import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { KINDS, ModelSpec, type Release } from '../../../../src/api/index.ts';
import { checkRollback, NEW_FIELDS, rollbackTarget } from '../../../../src/cli/doctor/check-rollback.ts';
import type { Listed } from '../../../../src/client/cluster/list.ts';
import { COMMITS, hasHistory } from '../../releases/sources.ts';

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

  it('is not checked for a release that the tables do not reach', () => {
    expect(() => rollbackTarget('0.3.0')).toThrow('cannot check 0.3.0');
  });
});

interface Schema {
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** The outermost fields that an earlier schema lacks. */
const added = (now: Schema, before: Schema): readonly string[] =>
  Object.entries((now.items ?? now).properties ?? {}).flatMap(([name, schema]) => {
    const old = (before.items ?? before).properties?.[name];
    return old === undefined ? name : added(schema, old).map((path) => `${name}.${path}`);
  });
const specOf = (crd: string): Schema => parse(crd).spec.versions[0].schema.openAPIV3Schema.properties.spec;

describe.runIf(hasHistory()).each(['0.4.0', '0.5.0'] as const)('the fields that came after %s', (release) => {
  it.each(['ValidatorNode', 'ValidatorFleet', 'Network'] as const)('are all listed for a %s', (kind) => {
    const file = `crds/murmuration.dev_${KINDS[kind].plural}.yaml`;
    const before = execFileSync('git', ['show', `${COMMITS[release]}:${file}`], { encoding: 'utf8' });
    const listed = NEW_FIELDS[kind].flatMap(([path, since]) => (since > release ? path : []));
    expect(listed.toSorted()).toEqual(added(specOf(readFileSync(file, 'utf8')), specOf(before)).toSorted());
  });
});
