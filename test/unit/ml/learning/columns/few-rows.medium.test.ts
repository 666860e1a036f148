import { describe, expect, it } from 'vitest';
import { tableSchema, withoutEffects } from '../../../../../src/ml/data/index.ts';
import { convertWeights, needsConversion } from '../../../../../src/ml/learning/model/convert-weights.ts';
import type { ModelDescription } from '../../../../../src/ml/learning/model/description.ts';
import { scalingAt } from '../../../../../src/ml/learning/model/feature-scaling.ts';
import { trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';
import { MARKERS, markedVisits, markersIn } from '../../data/marked-visits.ts';
import { type Case, pull, restore, started, train } from '../restore/pulled-folders.ts';
import { fileOf } from './tables.ts';

const file = fileOf(markedVisits());

function visits(preset: string, columnEncoding: string, task = 'classification', data: object = {}): Case {
  const isExtended = columnEncoding === 'extended';
  return {
    file,
    task,
    architecture: { preset },
    learning: { optimizer: { name: 'adam', learningRate: '0.01' } },
    data: {
      label: task === 'regression' ? 'cost' : 'diagnosis',
      ...(isExtended ? { words: ['remark'], ignore: ['patient'] } : { ignore: ['patient', 'sku'] }),
      ...{ missing: 'fill', columnEncoding, split: { group: 'patient', testRows: 200, seed: 1 }, ...data },
    },
    options: { split: 'none' },
  };
}

const asPublic = (given: Case): Case => ({ ...given, options: { ...given.options, isPublic: true } });

/** With the edges of the bins in the unit of their column. */
function readable(description: ModelDescription) {
  const edges = description.encoding?.flatMap(({ feature, low, high }) => {
    const { offset, factor } = scalingAt(description.scaling, feature);
    return [low, high].map((edge) => edge / factor + offset);
  });
  return { description, edges };
}

describe.each([
  ['tabular', 'extended', 'classification'],
  ['tabular', 'basic', 'regression'],
  ['mlp', 'basic', 'classification'],
  ['mlp', 'extended', 'regression'],
])('preset %s with the %s encoding, for %s', (preset, encoding, task) => {
  const given = visits(preset, encoding, task);

  it('has nothing of one patient in its description, and holds out the rows that it did with them', async () => {
    const [vetted, open] = [await started(given), await started(asPublic(given))];
    // Only training rows give words, so the patient is trained on.
    expect(markersIn(readable(open.description))).toEqual(expect.arrayContaining([MARKERS.dose, MARKERS.remark]));
    expect(markersIn(readable(vetted.description))).toEqual([]);
    expect(JSON.stringify(vetted.description)).not.toContain('street');
    expect(tableSchema.parse(vetted.description.schema)).toEqual(vetted.description.schema);
    expect(vetted.engine.split).toEqual(open.engine.split);
    const [now, before] = [vetted, open].map(({ spec, engine }) => trainingRunOf(spec, engine.input, 'a').sha256);
    expect({ ...now, validation: before?.validation }).toEqual(before);
    expect(now?.validation).not.toBe(before?.validation);
  });

  it('has the same description whatever extreme numbers that patient has', async () => {
    const milder = markedVisits().map((row) => (row.patient === 0 ? { ...row, pulse: 5e6, dose: 7, cost: 3e6 } : row));
    const [one, other] = [await started(given), await started({ ...given, file: fileOf(milder) })];
    // Effects are means of standardised labels, in which each row counts a little.
    const [numbers, others] = [one, other].map(({ description }) => ({
      ...description,
      schema: withoutEffects(description.schema!),
    }));
    expect(others).toEqual(numbers);
    expect(train(one, 20).engine.score().loss).toBeLessThan(task === 'regression' ? 40 : 0.3);
  });
});

describe.each(['tabular', 'mlp'])('a Model of preset %s', (preset) => {
  const usual = markedVisits().map((row) => (row.patient === 0 ? { ...row, pulse: 70, dose: '', cost: 500 } : row));
  const given = { ...visits(preset, 'extended'), file: fileOf(usual) };

  it('goes on from the weights that it had with rare values', async () => {
    const [before, now] = [train(await started(asPublic(given)), 20), await started(given)];
    const untrained = now.engine.evaluate().accuracy;
    expect(needsConversion(before.description, now.description)).toBe(true);
    const tensors = convertWeights(before.engine.snapshot().tensors, before.description, now.description, true);
    expect(now.engine.evaluate({ age: 0, tensors }).accuracy).toBeGreaterThan(Math.max(0.9, untrained));
  });

  it('is restored with its file, whose rare values it does not list', async () => {
    const strict = { ...given, data: { ...given.data, missing: undefined, ignore: ['patient', 'pulse', 'dose'] } };
    const first = train(await started(strict));
    const restored = await restore(await pull(first), strict);
    expect(restored.description).toEqual(first.description);
    expect(restored.engine.score().loss).toBeCloseTo(first.engine.score().loss, 1);
  });
});

it('keeps the names of classes whose number the spec states', async () => {
  const { description } = await started(visits('tabular', 'extended', 'classification', { classes: 3 }));
  expect(markersIn(description)).toEqual([MARKERS.diagnosis]);
});
