import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { DIGITS } from '../../ml/learning/fleet.ts';
import { patients } from '../../ml/learning/wards.ts';
import { Consortium } from '../joint/consortium.ts';
import { tapTraffic, tracesOf } from '../traffic.ts';
import { agreedModel, BRIEFLY, sharesIn, startOwners, until, untilFinal, WARDS } from './members.ts';

test('the rows of all seats of an owner count, and those of its validators without a seat', async () => {
  using traffic = tapTraffic();
  const files = [200, 300, 700, 400].map((rows, at) => patients(at, rows, ['age', 'ward', 'outcome', 'secretname']));
  await using consortium = new Consortium(agreedModel(WARDS));
  const owners = [
    await consortium.owner('a', 'exposed', files.slice(0, 3), 2),
    await consortium.owner('b', 'dials', files.slice(3)),
  ];
  await consortium.agree(owners);
  for (const owner of owners) await owner.operator.overlay.stop();
  for (const owner of owners) await consortium.start(owner);

  for (const shown of await untilFinal(owners)) {
    expect(shown.best.metrics.accuracy).toBeGreaterThan(0.8);
    expect(sharesIn(shown).a).toBeCloseTo(0.75, 1);
  }
  await until('the best version to answer', owners, ({ serves, best }) => serves === best.cid);
  expect(tracesOf(files, traffic.sent())).toEqual([]);
});

const IMAGES = gunzipSync(DIGITS).toString().trim().split('\n');
/** Each of three topics has ten tokens of its own. */
const TEXTS = Array.from({ length: 900 }, (_, row) =>
  [...[1, 10, 100].map((place) => 1 + 10 * (row % 3) + (Math.floor(row / place) % 10)), row % 3].join(),
);

test.each([
  {
    kind: 'images',
    rows: IMAGES,
    architecture: { preset: 'cnn' },
    data: { schema: { classes: [...'0123456789'] }, shape: [8, 8], scale: '16' },
  },
  {
    kind: 'texts',
    rows: TEXTS,
    architecture: { preset: 'text', vocabulary: 31 },
    data: { schema: { classes: [...'012'] }, shape: [3], scale: '1' },
  },
])('owners of $kind end with one model', async ({ rows, architecture, data }) => {
  const learning = {
    ...BRIEFLY,
    localSteps: 20,
    optimizer: { name: 'adam', learningRate: '0.01' },
    earlyStopping: { patience: 60, minDelta: '0.6' },
  };
  await using consortium = new Consortium(
    agreedModel({ architecture, data: { ...data, partition: 'own' }, learning, versions: { everyAge: 60 } }),
  );
  const owners = await startOwners(consortium, [rows.slice(0, 500).join('\n'), rows.slice(500).join('\n')]);
  for (const { best } of await untilFinal(owners)) expect(best.metrics.accuracy).toBeGreaterThan(0.8);
});

test('owners stop with one version that meets the target on the rows of each', async () => {
  const { earlyStopping: _, ...endless } = BRIEFLY;
  const learning = { ...endless, target: { metric: 'loss', value: '0.3' }, stopAtTarget: true };
  await using consortium = new Consortium(agreedModel({ ...WARDS, learning }));
  const owners = await startOwners(consortium, [patients(1, 600), patients(2, 600)]);
  const stopped = await until(
    'the target',
    owners,
    ({ isAtTarget, serves, best }, first) => isAtTarget && best?.metrics && serves === first.best?.cid,
  );
  for (const { best } of stopped) expect(best.metrics.loss).toBeLessThanOrEqual(0.3);
});
