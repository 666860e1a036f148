import { execFile } from 'node:child_process';
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import type { Exported } from '../../../../src/client/pull/formats.ts';
import { schemaFile } from '../../../../src/client/pull/model-files.ts';
import { ownFiles } from '../../../../src/client/pull/own-files.ts';
import { numpyPython } from '../../../code/python.ts';
import { typed } from '../../cli/mapping-words.ts';
import { extended, fileOf, gaps, hourly, products, type Row, tickets } from '../../ml/learning/columns/tables.ts';
import { type Case, pull, type Running, started, train } from '../../ml/learning/restore/pulled-folders.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const ANSWERS = `
import json, murmuration
model = murmuration.TableModel("loans", allow_unknown=True)
answer = model.predict_proba if model.classes else lambda rows: [[value] for value in model.predict(rows)]
print(json.dumps([[list(row) for row in answer(rows)] for rows in ("new.csv", json.load(open("new.json")))]))`;

/** Runs a script beside the pulled folder `loans` and the rows, and returns what it prints. */
async function runPython(script: string, running: Running, rows: readonly Row[], flags = ''): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'table-model-'));
  const { name, content } = schemaFile(running.description);
  await mkdir(join(folder.path, 'loans'));
  for (const [file, bytes] of Object.entries({ ...(await pull(running)), [name]: content as string }))
    await writeFile(join(folder.path, 'loans', file), bytes);
  const mapping = typed(flags);
  const exported = {
    ...running,
    model: { name: 'loans', spec: running.spec },
    manifest: { tensors: [], bytes: 0, chunkBytes: 1 },
  };
  const { files } = await ownFiles('tfjs', exported as unknown as Exported, mapping && { validator: 'a', mapping }, '');
  for (const file of files) await writeFile(join(folder.path, 'loans', file.name), file.content);
  await writeFile(join(folder.path, 'new.csv'), fileOf(rows));
  await writeFile(join(folder.path, 'new.json'), JSON.stringify(rows));
  const env = { PYTHONPATH: join(ROOT, 'python'), PYTHONDONTWRITEBYTECODE: '1' };
  return (await promisify(execFile)(await numpyPython(), ['-c', script], { cwd: folder.path, env })).stdout;
}

const basic = (given: Case, preset: string): Case => ({
  ...given,
  architecture: { preset },
  data: { ...given.data, columnEncoding: undefined },
});
const LOANS = extended(gaps(['car', 'house']));
const NEW_LOANS = gaps(['car', 'boat'], 2, 20);
const ORDERS = extended(hourly(0, 300), 'regression');

it.each([
  ['empty cells and unknown categories', LOANS, NEW_LOANS],
  ['the same in the basic encoding', basic(LOANS, 'tabular'), NEW_LOANS],
  ['preset logistic', basic(LOANS, 'logistic'), NEW_LOANS],
  ['dates, and a quantity that is never negative', ORDERS, hourly(200, 48, '+02:00')],
  ['dates in the basic encoding, with preset mlp', basic(ORDERS, 'mlp'), hourly(200, 48, '+02:00')],
  ['codes', extended(products(300, 1500, 1, 3)), products(400, 40, 2)],
  ['words', extended(tickets(600), 'classification', { words: ['comment'] }), tickets(40, 2)],
])('TableModel answers as validators do: %s', async (_, given, rows) => {
  const running = train(await started(given));
  const expected = running.engine.predict(rows).map((row) => row.map((value) => expect.closeTo(value, 3)));
  expect(JSON.parse(await runPython(ANSWERS, running, rows))).toEqual([expected, expected]);
});

it("TableModel reads rows with its owner's mapping, and answers in its unit", async () => {
  const [running, rows] = [train(await started(ORDERS)), hourly(200, 24)];
  const expected = running.engine.predict(rows).map(([value]) => [expect.closeTo(value! / 12, 3)]);
  const own = rows.map(({ time, temperature }) => ({ time: time!, tenths: 10 * Number(temperature) }));
  const flags = '--rename tenths=temperature --factor temperature=0.1 --factor orders=12';
  expect(JSON.parse(await runPython(ANSWERS, running, own, flags))).toEqual([expected, expected]);
});

it('runs the example of the guide', async () => {
  const guide = await readFile(join(ROOT, 'docs/guides/export.md'), 'utf8');
  const [, script = ''] = /```python\n(import murmuration\n[^`]*)```/.exec(guide) ?? [];
  const rows = gaps(['car', 'house']).map(({ given, ...row }) => ({ collateral: given!, ...row }));
  expect(await runPython(script, train(await started(extended(rows)), 20), rows.slice(0, 3))).toMatch(
    /^\['yes', 'no'\]\n/,
  );
});
