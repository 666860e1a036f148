import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { allRows, readTable } from '../../../../../src/ml/data/index.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { prepare } from '../../../../../src/ml/learning/thread/prepare.ts';
import { closeTables } from '../../../../../src/ml/learning/thread/prepared.ts';
import { scratch } from '../../data/read-data.ts';
import { coinRows, coinsCsv } from '../coins.ts';
import { wasm } from '../fleet.ts';
import { jsonLines, loraSpec, modelFolder } from '../lora/engines.ts';

const ROWS = coinRows(820);
const FIRST = coinsCsv(ROWS.slice(0, 800));

const optionsOf = (spec: TrainingSpec, options: Partial<EngineOptions>): EngineOptions => ({
  model: { uid: 'uid', name: 'coins', probeSeed: 1, spec },
  ...{ partition: { index: 0, of: 1 }, data: FIRST, split: 'none' as const },
  ...options,
});

async function coins(options: Partial<EngineOptions> = {}, partition = 'iid'): Promise<Engine> {
  const data = { source: { configMap: { name: 'rows' } }, split: { testRows: 160 }, partition };
  const engine = await createEngine(
    wasm,
    optionsOf(TrainingSpec.parse({ data, learning: { localSteps: 500 } }), options),
  );
  onTestFinished(() => engine.dispose());
  return engine;
}

function trained(engine: Engine): Engine {
  for (let update = 0; update < 3; update++) engine.update();
  return engine;
}

describe('the accuracy on coin flips stays near one half', () => {
  it('after a sorted export with more rows, unlike with a split by position', async () => {
    const first = trained(await coins());
    const next = { data: coinsCsv(ROWS.toSorted()), resume: first.snapshot() };
    expect((await coins({ ...next, split: first.split.record })).evaluate().accuracy).toBeLessThan(0.63);
    expect((await coins({ ...next, split: 'position' })).evaluate().accuracy).toBeGreaterThan(0.7);
  });

  it('if own data repeat the shared rows', async () => {
    expect(trained(await coins({ ownData: FIRST }, 'own')).evaluate().accuracy).toBeLessThan(0.63);
  });

  it('if users send the shared rows', async () => {
    const [engine, table] = [await coins(), await readTable(FIRST, 'rows.csv', { format: 'csv' })];
    engine.lend({ features: table.read(allRows(table)), labels: table.labels });
    expect(trained(engine).evaluate().accuracy).toBeLessThan(0.63);
  });
});

describe('own rows that repeat held-out ones', () => {
  /** 160 test rows and 100 validation rows leave 540 of the 800. */
  async function repeating(minRows: number): Promise<Engine> {
    const split = { testRows: 160, validationRows: 100 };
    const data = { source: { configMap: { name: 'rows' } }, split, partition: 'own', minRows };
    const engine = await createEngine(wasm, optionsOf(TrainingSpec.parse({ data }), { ownData: FIRST }));
    onTestFinished(() => engine.dispose());
    return engine;
  }

  it('do not count for data.minRows', async () => {
    await expect(repeating(541)).rejects.toThrow(/data.minRows is 541, but 260 of .* leaves 540 to train on/);
  });

  it('are counted in a note that others do not get', async () => {
    const { input, inputWithNotes } = await repeating(540);
    expect(inputWithNotes.ownNotes).toContainEqual(expect.stringContaining('260 of 800 rows are not trained on'));
    expect(input.ownNotes).toBeUndefined();
  });
});

describe('a language model', () => {
  async function splitOf(rows: readonly object[]) {
    const base = { cid: 'llama', folder: modelFolder('llama'), cache: scratch };
    const { split, tables, compiled } = await prepare(wasm, optionsOf(loraSpec(), { data: jsonLines(rows), base }));
    compiled.dispose();
    closeTables(tables);
    return { ...split, pieces: tables.shared.rows / rows.length };
  }
  const numbers = Array.from({ length: 10 }, (_, number) => number);

  it('holds out all pieces of a text, or none', async () => {
    const { test, validation, train, pieces } = await splitOf(
      numbers.map((n) => ({ text: `${n}${' the crow'.repeat(150)}` })),
    );
    const textsOf = (rows: Iterable<number>) => new Set(Array.from(rows, (row) => Math.floor(row / pieces)));
    expect(pieces).toBeGreaterThan(2);
    expect([...textsOf([...test, ...validation])].filter((text) => textsOf(train).has(text))).toEqual([]);
  });

  it('holds out the same prompts when their answers change', async () => {
    const answered = (completion: string) => splitOf(numbers.map((n) => ({ prompt: `bird ${n}`, completion })));
    expect((await answered(' owl')).train).toEqual((await answered(' crow')).train);
  });
});
