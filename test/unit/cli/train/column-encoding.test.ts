import { expect, it } from 'vitest';
import type { Model, ValidatorNode } from '../../../../src/api/index.ts';
import { readableBy, whyEncodingIsGone } from '../../../../src/cli/train/column-encoding.ts';
import { inspectFile } from '../../../../src/cli/train/inspect.ts';
import { CHURN, csv, homeWith } from './files.ts';

const OLD = { metadata: { name: 'trainers-0' }, status: { version: '0.4.0' } } as ValidatorNode;
const flags = { file: 'rows.csv' };

async function inspected() {
  const io = await homeWith({ 'rows.csv': csv({ sku: (row) => `P${row % 301}`, ...CHURN }, 900) });
  return { io, found: await inspectFile(flags, io) };
}

it('reads the file in the basic encoding for validators of release 0.4.0, and says so', async () => {
  const { io, found } = await inspected();
  expect(await readableBy(undefined, found, flags, io)).toBe(found);
  expect((await readableBy(OLD, found, flags, io)).data).toEqual({ label: 'churn', missing: 'fill', ignore: ['sku'] });
  expect(io.written.err()).toMatch(/trainers-0 runs release 0\.4\.0, which has only the basic[\s\S]*Left out .*: sku/);
});

it('does not replace an encoding that was asked for', async () => {
  const { io, found } = await inspected();
  await expect(readableBy(OLD, found, { ...flags, columnEncoding: 'extended' }, io)).rejects.toThrow('release 0.4.0');
});

it('notices that older CRDs have dropped the field', async () => {
  const { found } = await inspected();
  expect(whyEncodingIsGone(found, { spec: { data: found.data } } as Model)).toBeUndefined();
  expect(whyEncodingIsGone(found, { spec: { data: {} } } as Model)).toContain('--column-encoding basic');
});
