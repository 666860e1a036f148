import { describe, expect, it } from 'vitest';
import { logWithoutCells, withoutCells } from '../../../../src/cli/support/without-cells.ts';
import { MARKER, QUOTING } from '../../ml/data/quoting-files.ts';

const line = (fields: object): string => JSON.stringify({ level: 'error', model: 'visits', ...fields });

describe('what release 0.6.0 has said', () => {
  it.each(Object.entries(QUOTING))('about %s is in no status, event or log of a bundle', async (_, read) => {
    const { reason, texts } = await read();
    const objects =
      reason === undefined
        ? [
            {
              status: { data: { notes: texts }, conditions: [{ reason: 'OwnDataMismatch', message: texts.join(' ') }] },
            },
          ]
        : [{ status: { conditions: [{ reason, message: texts[0] }] } }, { reason, note: texts[0] }];
    const log = texts.map((msg) => line({ reason, msg }));
    expect(JSON.stringify([withoutCells(objects), logWithoutCells(log)])).not.toMatch(MARKER);
  });

  it('still tells where the fault is', async () => {
    const { reason, texts } = await QUOTING['a text among numbers']!();
    const ofCode = 'site-0: The code has failed in round 2: KeyError at train.py:9: Jane\nSee kubectl logs';
    expect(
      withoutCells([
        { reason, message: `site-0: ${texts[0]}` },
        { reason: 'CodeFailed', message: ofCode },
        { reason: 'ImagePullFailed', message: 'Correct spec.image.' },
      ]),
    ).toEqual([
      { reason, message: 'Row 62, column 1: (removed)' },
      { reason: 'CodeFailed', message: 'KeyError at train.py:9: (removed)' },
      { reason: 'ImagePullFailed', message: 'Correct spec.image.' },
    ]);
  });

  it('in a log keeps its fixed messages, numbers and stack frames', () => {
    const log = [
      line({ age: 7, err: { message: 'Unexpected token Jane' }, why: 'Jane', msg: 'learning stopped; trying again' }),
      'SyntaxError: Jane is not valid JSON',
      '    at JSON.parse (<anonymous>)',
    ];
    expect(logWithoutCells(log)).toEqual([
      line({ age: 7, err: '(removed)', why: '(removed)', msg: 'learning stopped; trying again' }),
      '(removed)',
      '    at JSON.parse (<anonymous>)',
    ]);
  });
});

it('the log of this release stays whole', () => {
  const log = [line({ release: '0.7.0', msg: 'Row 3 of a.csv has [hidden] in column 1.' }), 'FATAL ERROR: heap limit'];
  expect(logWithoutCells(log)).toEqual(log);
});

it('values that an owner has written into a spec are removed, and their names stay', () => {
  const mapping = { columns: [{ name: 'sex', unknown: ['4711'], values: [{ from: ['Jane'], to: 'f' }] }] };
  const annotations = {
    'murmuration.dev/pod-hash': 'f00d',
    'murmuration.dev/reading': JSON.stringify({ mapping }),
    'example.org/patient': 'Jane',
  };
  const command = ['python', '-m', 'murmuration', 'run', 'train.py', '--patient', 'Jane'];
  const model = {
    metadata: { annotations },
    spec: {
      data: {
        categories: ['ward'],
        missingValues: ['4711'],
        schema: { columns: [{ name: 'doctor', categories: ['Jane'], fill: 'Jane' }], classes: ['Jane'] },
        ownFiles: [{ mapping }],
      },
      code: { command, config: { skip: 'Jane' }, nodeConfig: [{ node: 'west', config: { only: '4711' } }] },
      learning: { classWeights: { byClass: { Jane: '2' } } },
    },
    status: { classes: { count: 2, positive: 'Jane' }, code: { sites: [{ warnings: ['outputs/Jane.png'] }] } },
  };
  const containers = [
    { name: 'code', command },
    { name: 'validator', args: ['--own-mapping', JSON.stringify(mapping), '--debug'] },
  ];
  const pod = { spec: { containers }, status: { containerStatuses: [{ state: { terminated: { message: 'Jane' } } }] } };
  const text = JSON.stringify(withoutCells([model, pod]));
  expect(text).not.toMatch(MARKER);
  for (const kept of ['f00d', 'ward', 'doctor', 'skip', 'only', 'train.py', '--debug']) expect(text).toContain(kept);
});
