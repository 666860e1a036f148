// Sites with random mappings write the same rows. The command, HTTP and the Python package must give each row the model's answer.
import { execFile } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Model, type OwnReading, specOf } from '../../../../src/api/index.ts';
import { ownMappingOf } from '../../../../src/client/cluster/own-mapping.ts';
import { openInput } from '../../../../src/client/predict/input-file.ts';
import { wholeAnswer } from '../../../../src/client/predict/predict.ts';
import type { Exported } from '../../../../src/client/pull/formats.ts';
import { schemaFile } from '../../../../src/client/pull/model-files.ts';
import { ownFiles } from '../../../../src/client/pull/own-files.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { numpyPython } from '../../../code/python.ts';
import { fakeIo } from '../../cli/fake-io.ts';
import { typed } from '../../cli/mapping-words.ts';
import { extended } from '../../ml/learning/columns/tables.ts';
import { pull, type Running, started, train } from '../../ml/learning/restore/pulled-folders.ts';
import { Stand } from '../../ml/serving/fixtures.ts';
import { transportTo } from '../../ml/serving/through-proxy.ts';

const SITES = 30;
const PYTHON = `
import json, pathlib, warnings, murmuration
warnings.simplefilter("ignore")
def answers(model, rows):
    outputs = model.predict_proba(rows).tolist() if model.classes else [[value] for value in model.predict(rows)]
    return {"predictions": outputs, **model.replaced_cells(rows)}
def of_site(folder):
    model = murmuration.TableModel(folder, allow_unknown=True)
    return [answers(model, rows) for rows in (folder / "rows.csv", json.loads((folder / "rows.json").read_text()))]
print(json.dumps([of_site(pathlib.Path(str(site))) for site in range(${SITES})]))`;

function trainingRows(task: string) {
  const random = seeded(1);
  return Array.from({ length: 600 }, () => {
    const [weight, chol, stage, month] = [
      50 + 50 * random(),
      150 + 150 * random(),
      1 + Math.floor(3 * random()),
      1 + Math.floor(12 * random()),
    ];
    const smoker = random() < 0.4 ? 'daily' : 'never';
    const risk = weight / 50 + chol / 150 + stage + month / 4 + (smoker === 'daily' ? 2 : 0);
    const orEmpty = <T>(cell: T) => (random() < 0.1 ? '' : cell);
    return {
      weight: orEmpty(weight.toFixed(1)),
      chol: orEmpty(Math.round(chol)),
      smoker: orEmpty(smoker),
      stage: orEmpty(stage),
      seen: orEmpty(`2024-${String(month).padStart(2, '0')}-15`),
      outcome: task === 'regression' ? risk.toFixed(2) : risk > 7.5 ? 'ill' : 'well',
    };
  });
}

/** In the terms of the Model. The model does not know `weekly`. */
const patient = fc.record({
  weight: fc.integer({ min: 100, max: 200 }).map((halves) => halves / 2),
  chol: fc.option(fc.integer({ min: 150, max: 300 })),
  smoker: fc.constantFrom('never', 'daily', 'weekly', null),
  stage: fc.option(fc.integer({ min: 1, max: 3 })),
  seen: fc.option(fc.tuple(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 1, max: 28 }))),
});
const site = fc.record({
  weightName: fc.constantFrom('weight', 'Weight', 'lbs'),
  weightFactor: fc.constantFrom(1, 0.5, 0.25),
  labelFactor: fc.constantFrom(1, 0.1),
  noChol: fc.constantFrom('', 'NA', 'none', 'n.d.', 0, -999, 'absent'),
  smokers: fc.constantFrom('same', 'upper', 'letters', 'numbers'),
  hasZeros: fc.boolean(),
  decimal: fc.constantFrom(undefined, 'point', 'comma'),
  dates: fc.constantFrom(undefined, 'dayFirst', 'monthFirst'),
  patients: fc.array(patient, { minLength: 3, maxLength: 8 }),
});
type Site = typeof site extends fc.Arbitrary<infer T> ? T : never;
type Patient = Site['patients'][number];

const SMOKERS = {
  same: { never: 'never', daily: 'daily' },
  upper: { never: 'NEVER', daily: 'Daily' },
  letters: { never: 'N', daily: 'D' },
  numbers: { never: 0, daily: 2 },
} as const;

function readingOf(
  { weightName, weightFactor, labelFactor, noChol, smokers, decimal, dates }: Site,
  task: string,
): OwnReading {
  const { never, daily } = SMOKERS[smokers];
  const flags = [
    weightName === 'lbs' && '--rename lbs=weight',
    weightFactor !== 1 && `--factor weight=${weightFactor}`,
    task === 'regression' && labelFactor !== 1 && `--factor outcome=${labelFactor}`,
    (noChol === 0 || noChol === 'n.d.') && `--unknown chol=${noChol}`,
    noChol === 'absent' && '--absent chol',
    (smokers === 'letters' || smokers === 'numbers') && `--map smoker:${never}=never --map smoker:${daily}=daily`,
  ];
  return {
    mapping: typed(flags.filter(Boolean).join(' ')),
    dialect: { ...(decimal && { decimal }), ...(dates && { dates }) },
  };
}

const isoOf = ([month, day]: readonly number[]) => new Date(Date.UTC(2024, month! - 1, day)).toISOString().slice(0, 10);

function written({ weight, chol, smoker, stage, seen }: Patient, at: Site): Record<string, string | number | null> {
  const date =
    seen &&
    (at.dates === undefined ? isoOf(seen) : [...(at.dates === 'dayFirst' ? seen.toReversed() : seen), 2024].join('/'));
  return {
    [at.weightName]: weight / at.weightFactor,
    ...(at.noChol !== 'absent' && { chol: chol ?? at.noChol }),
    smoker: smoker === 'never' || smoker === 'daily' ? SMOKERS[at.smokers][smoker] : smoker,
    stage: stage !== null && at.hasZeros ? `${stage}${at.decimal === 'comma' ? ',' : '.'}0` : stage,
    seen: date,
  };
}

/** What all ways must give: the answer of the weights for the row in the terms of the Model, and the cells that were replaced. */
function expectedAt(at: Site, { engine, spec }: Running) {
  const rows = at.patients.map((one) => ({
    ...one,
    chol: at.noChol === 'absent' ? null : one.chol,
    seen: one.seen && isoOf(one.seen),
  }));
  const factor = spec.task === 'regression' ? at.labelFactor : 1;
  const where = (is: (row: (typeof rows)[number]) => boolean) => rows.flatMap((row, i) => (is(row) ? i : []));
  const filled = (['chol', 'smoker', 'stage', 'seen'] as const).map((column) => ({
    column,
    instances: where((row) => row[column] === null),
  }));
  const unknown = [{ column: 'smoker', value: 'weekly', instances: where(({ smoker }) => smoker === 'weekly') }];
  const any = <T extends { instances: number[] }>(all: T[]) => all.filter(({ instances }) => instances.length > 0);
  const predictions = engine.predict(rows).map((outputs) => outputs.map((value) => value / factor));
  return { predictions, filled: any(filled), unknown: any(unknown) };
}

const cellsIn = (all: readonly { column: string; instances: number[] }[]) =>
  all
    .flatMap(({ instances, ...cell }) => instances.map((i) => ({ row: i + 2, ...cell })))
    .sort((a, b) => a.row - b.row);

it.each(['classification', 'regression'])('a row has one answer at every site, in every way: %s', async (task) => {
  const running = train(
    await started(
      extended(trainingRows(task), task, { label: 'outcome', categories: ['stage'], missingValues: ['-999'] }),
    ),
    60,
  );
  const { engine, spec, description } = running;
  await using parent = await mkdtempDisposable(join(tmpdir(), 'one-answer-'));
  const { name, content } = schemaFile(description);
  const pulled = Object.entries({ ...(await pull(running)), [name]: content as string }).map(([name, content]) => ({
    name,
    content,
  }));
  const sites = fc.sample(site, { seed: 1, numRuns: SITES });

  for (const [number, at] of sites.entries()) {
    const data = { ...spec.data, partition: 'own', ownFiles: [{ node: 'a', cid: '', ...readingOf(at, task) }] };
    const model = { metadata: { name: 'digits' }, spec: { ...spec, data } } as unknown as Model;
    const stand = new Stand();
    stand.model = { ...stand.model, spec: specOf(model) };
    stand.training = {
      ...stand.training,
      spec,
      learner: { ...stand.training.learner!, input: engine.input, predict: async (rows) => engine.predict(rows) },
    };
    const { http, predict } = stand.http();
    const expected = expectedAt(at, running);
    const rows = at.patients.map((one) => written(one, at));
    const asText = (cell: unknown) =>
      typeof cell === 'number' && at.decimal === 'comma' ? String(cell).replace('.', ',') : String(cell ?? '');
    const texts = rows.map((row) =>
      Object.fromEntries(Object.entries(row).map(([name, cell]) => [name, asText(cell)])),
    );
    const csv = [Object.keys(rows[0]!), ...texts.map((row) => Object.values(row))]
      .map((cells) => cells.join(';'))
      .join('\n');
    // A number may be a text where the site has stated its decimal mark.
    const sent = at.decimal === undefined ? rows : texts;

    for (const instances of [rows, sent, rows.map((row) => Object.values(row))]) {
      const {
        predictions,
        filled = [],
        unknown = [],
        error,
      } = (await predict({ instances, allow_unknown: true })).json();
      expect(error ?? { predictions, filled, unknown }, JSON.stringify(at)).toEqual(expected);
    }

    const own = ownMappingOf(model, [], {});
    const io = fakeIo({ readInput: async () => csv });
    const connection = { transport: transportTo(http), namespace: 'default', where: '' };
    const question = { connection, model, own, apiKey: undefined, options: { allowUnknown: true }, signal: io.signal };
    const {
      predictions,
      filled = [],
      unknown = [],
    } = await wholeAnswer(['a'], { ...question, input: await openInput('-', io) });
    expect({ predictions, filled, unknown }, JSON.stringify(at)).toEqual({
      predictions: expected.predictions,
      filled: cellsIn(expected.filled),
      unknown: cellsIn(expected.unknown),
    });

    const exported = {
      ...running,
      model: { name: 'digits', spec },
      manifest: { tensors: [], bytes: 0, chunkBytes: 1 },
    };
    const { files } = await ownFiles('tfjs', exported as unknown as Exported, own, '');
    const folder = join(parent.path, String(number));
    await mkdir(folder);
    for (const file of [
      ...pulled,
      ...files,
      { name: 'murmuration.json', content: JSON.stringify({ missingValues: spec.data.missingValues }) },
      { name: 'rows.csv', content: csv },
      { name: 'rows.json', content: JSON.stringify(sent) },
    ])
      await writeFile(join(folder, file.name), file.content);
  }

  const env = { PYTHONPATH: join(import.meta.dirname, '../../../../python'), PYTHONDONTWRITEBYTECODE: '1' };
  const { stdout } = await promisify(execFile)(await numpyPython(), ['-c', PYTHON], { cwd: parent.path, env });
  for (const [number, answers] of JSON.parse(stdout).entries()) {
    const { predictions, ...cells } = expectedAt(sites[number]!, running);
    // Python computes with 64 bits.
    const close = predictions.map((outputs) => outputs.map((value) => expect.closeTo(value, value > 1 ? 3 : 5)));
    expect(answers, JSON.stringify(sites[number])).toEqual(Array(2).fill({ predictions: close, ...cells }));
  }
});
