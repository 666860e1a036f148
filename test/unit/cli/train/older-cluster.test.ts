import { describe, expect, it } from 'vitest';
import { type Draft, fitToValidators, notesOnDropped, refusalIn } from '../../../../src/cli/train/fallbacks.ts';
import { inspectFile } from '../../../../src/cli/train/inspect.ts';
import { newModel } from '../../../../src/cli/train/new-model.ts';
import { droppedFields, refusedFields } from '../../../../src/cli/train/older-cluster.ts';
import { condition, readyNode } from '../fleet/objects.ts';
import { modelAt } from '../versions/objects.ts';
import { CHURN, csv, homeWith } from './files.ts';

const UPLOAD = { cid: `bafyrei${'a'.repeat(52)}`, file: 'rows.csv' };
const nodesOf = (version: string) => [readyNode('flock-0', { version })];
const specOf = ({ found, flags }: Draft) =>
  newModel(found, UPLOAD, { ...flags, name: 'rows', endpoint: undefined }).spec;

async function drafted(given: Partial<Draft['flags']> = {}) {
  const io = await homeWith({ 'rows.csv': csv({ sku: (row) => `P${row % 301}`, ...CHURN }, 900) });
  const flags = { file: 'rows.csv', ...given };
  return { io, draft: { found: await inspectFile(flags, io), flags } };
}

async function fitted(version: string, flags: Partial<Draft['flags']> = {}, moreFields: object = {}) {
  const { io, draft } = await drafted(flags);
  const refusedIn = (one: Draft) => refusedFields({ ...specOf(one), ...moreFields }, nodesOf(version), 'default');
  const fit = await fitToValidators(draft, refusedIn, io);
  return { spec: specOf(fit), notes: fit.notes.join('\n') };
}

describe('validators of release 0.4.0', () => {
  it('get a Model without a gate and in the basic encoding, with notes', async () => {
    const { spec, notes } = await fitted('0.4.0-6e9aa47d');
    expect(spec).not.toHaveProperty('serving');
    expect(spec).not.toHaveProperty('data.columnEncoding');
    expect(spec).toMatchObject({ data: { missing: 'fill', ignore: ['sku'] } });
    expect(notes).toMatch(/^flock-0 runs release 0\.4\.0\S*, which has no gate.*has only the basic.*Left out .*: sku/s);
  });

  it('do not get another encoding than was asked for', async () => {
    await expect(fitted('0.4.0', { columnEncoding: 'extended' })).rejects.toThrow('release 0.4.0');
  });

  it('get no Model without the words that were asked for', async () => {
    await expect(fitted('0.4.0', { words: ['sku'] })).rejects.toThrow('only the basic encoding');
  });

  it('get no Model with another field that they would refuse', async () => {
    await expect(fitted('0.4.0', {}, { learning: { resumeFrom: '7' } })).rejects.toThrow('no learning.resumeFrom');
  });

  it('count only in their network, and are not confused with later ones', () => {
    const refused = (version: string, network: string) =>
      refusedFields({ serving: { gate: {} } }, nodesOf(version), network).map(({ path }) => path);
    expect(refused('v0.4.1', 'default')).toEqual(['serving.gate']);
    expect(refused('0.4.0', 'other')).toEqual([]);
    expect(['0.5.0', '0.6.0', '0.10.0', 'latest'].flatMap((version) => refused(version, 'default'))).toEqual([]);
  });

  it('are recognised by a status that refuses the split', () => {
    const message = 'data.split.time is unknown to this release.';
    const conditions = [condition('Ready', 'False', 'ValidatorsOutdated', 0, message)];
    const fix = 'Upgrade the operator and the validators.';
    expect(refusalIn(modelAt({ status: { conditions } }))).toEqual({ message, fix });
  });
});

it('says which fields older CRDs have dropped', async () => {
  const { draft } = await drafted();
  const sent = specOf(draft);
  expect(droppedFields(sent, sent)).toEqual([]);
  expect(notesOnDropped(droppedFields(sent, {}), draft)).toEqual([
    expect.stringContaining('The CRDs of this cluster have no gate'),
    expect.stringContaining('--column-encoding basic'),
  ]);
});

it('refuses a Model whose words older CRDs have dropped', async () => {
  const { draft } = await drafted();
  const dropped = droppedFields({ data: { words: ['comment'] } }, { data: {} });
  expect(() => notesOnDropped(dropped, draft)).toThrow('cannot use a text beside other columns');
});
