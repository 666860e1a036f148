import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { viewOf } from '../../../../src/ui/view.ts';
import { ago, condition } from '../fleet/objects.ts';
import {
  BAD,
  clusterWith,
  FIXED,
  GOOD,
  modelAt,
  OLD,
  PATH,
  ROLLED_BACK,
  ROLLED_BACK_FROM,
  ROLLED_BACK_TO,
  type Stage,
} from './objects.ts';

const PROMOTED: Stage = { earlier: [GOOD, OLD], serving: { gate: { promoted: BAD.age } } };
const HELD_BACK: Stage = { served: GOOD, earlier: [OLD] };
const OLD_OPERATOR = { versions: undefined, serving: { policy: 'best' } };
const WITHOUT_DATA: Stage = {
  serving: {},
  spec: { data: undefined, task: 'embedding', architecture: { pretrained: { hub: 'a/b' } } },
};
const NO_VERSION = { version: undefined, versions: undefined, servedVersion: undefined, bestVersion: undefined };

const murmurAt = async (stage: Stage, line: string) => (await clusterWith(modelAt(stage))).murmur(line);

describe('murmur versions', () => {
  it('lists the versions, and says why the newest does not answer', async () => {
    const { out } = await murmurAt(HELD_BACK, 'versions rows');
    expect(out.split('\n').map((line) => line.split(/ {2,}/))).toEqual([
      ['VERSION', 'ROLE', 'CERTIFIED', 'DATA', 'ACCURACY', 'LOSS', 'VOTERS', 'CID'],
      [
        '2400',
        'held back, best',
        expect.stringMatching(/^1 h.* ago$/),
        'march.csv (cccccc)',
        '0.440',
        '0.500',
        '2',
        BAD.short,
      ],
      ['700', 'served', expect.any(String), 'february.csv (bbbbbb)', '0.860', '0.500', '2', GOOD.short],
      ['200', 'earlier', expect.any(String), 'january.csv (aaaaaa)', '0.800', '0.500', '2', OLD.short],
      [
        'Version 2400 is held back. Its balanced accuracy is 0.440 (baseline 0.500), and the gate asks for at least 0.680.',
      ],
      ['Version 700 still answers. It had 0.860 (baseline 0.500) on its own data.'],
      ['To serve it: murmur promote rows 2400 -n default'],
      [''],
    ]);
  });

  it('has whole CIDs with -o wide, and numbers with -o json', async () => {
    expect((await murmurAt(HELD_BACK, 'versions rows -o wide')).out).toContain(GOOD.cid);
    expect(JSON.parse((await murmurAt(HELD_BACK, 'versions rows -o json')).out)).toMatchObject({
      kind: 'VersionList',
      servedVersion: { cid: GOOD.cid, age: 700 },
      heldBack: { age: 2400, reason: 'HeldBack', comparison: { value: 0.44, needed: 0.68, served: { value: 0.86 } } },
      versions: [{ age: 2400, roles: ['heldBack', 'best'], metrics: { accuracy: 0.44 }, voters: 2 }, {}, {}],
    });
  });

  const lostVersion = { ...BAD, lostAt: ago(1) };
  it.each<[Stage, string]>([
    [PROMOTED, 'Version 2400 answers. To go back to version 700: murmur rollback rows'],
    [ROLLED_BACK, 'Version 700 answers, after a rollback. To serve version 2400: murmur promote rows'],
    [{ served: GOOD, serving: { version: '700' } }, 'Version 700 answers, since serving.version pins it.'],
    [{ serving: { version: '9' } }, 'Version 9 is pinned, but is not stored.'],
    [{ serving: { version: 'latest' } }, 'The weights in training answer'],
    [{ status: NO_VERSION }, 'has no certified version yet'],
    [{ status: { ...NO_VERSION, lostVersion } }, 'Version 2400 is lost'],
    [WITHOUT_DATA, 'its pretrained model is its only version'],
    [{ status: OLD_OPERATOR }, 'served, best, newest'],
    [{ status: OLD_OPERATOR }, 'The operator lists no earlier versions'],
  ])('describes state %#', async (stage, text) => {
    expect(await murmurAt(stage, 'versions rows')).toMatchObject({ code: 0, out: expect.stringContaining(text) });
  });
});

describe('murmur rollback', () => {
  const pin = {
    metadata: { annotations: { [ROLLED_BACK_TO]: GOOD.cid } },
    spec: { serving: { version: GOOD.cid, gate: { promoted: null } } },
  };

  it('pins the version that answered last, and returns when all validators serve it for the new spec', async () => {
    const after = [
      modelAt({ ...ROLLED_BACK, generation: 3, status: { observedGeneration: 2 } }),
      modelAt({ ...ROLLED_BACK, generation: 3, served: BAD }),
      modelAt({ ...ROLLED_BACK, generation: 3, ready: 1 }),
      modelAt({ ...ROLLED_BACK, generation: 3 }),
    ];
    const { murmur, patches } = await clusterWith(modelAt(PROMOTED), after);
    const { code, err } = await murmur('rollback rows');
    expect(patches()).toEqual([{ ...pin, metadata: { ...pin.metadata, resourceVersion: '7' } }]);
    expect({ code, left: after.length }).toEqual({ code: 0, left: 1 });
    expect(err).toContain('version 700 on 2 of 2 validators');
  });

  it('pins the earlier version with the command that the web page advises', async () => {
    const before = modelAt(PROMOTED);
    const { networks } = viewOf({ models: [before], fleets: [], nodes: [], shards: [] }, [], 0);
    const advised = networks[0]!.models[0]!.rollbackCommand!;
    const { murmur, patches } = await clusterWith(before, [modelAt({ ...ROLLED_BACK, generation: 3 })]);
    expect((await murmur(advised.replace(/^murmur /, ''))).code).toBe(0);
    expect(patches()).toMatchObject([pin]);
  });

  it('only prints the change with --dry-run', async () => {
    const { murmur, patches } = await clusterWith(modelAt(PROMOTED));
    expect(parse((await murmur('rollback rows --dry-run')).out)).toEqual(pin);
    expect(parse((await murmur('rollback rows --dry-run --to 200 --train')).out).spec).toMatchObject({
      serving: { version: OLD.cid },
      learning: { resumeFrom: OLD.cid },
    });
    expect(patches()).toEqual([]);
  });

  it.each<[Stage, string, number, string]>([
    [ROLLED_BACK, '', 0, 'rolled back to version 700 already'],
    [HELD_BACK, '', 0, 'Version 700 still answers'],
    [HELD_BACK, ' --train', 0, 'murmur rollback rows --to 700 --train'],
    [PROMOTED, ' --to 701', 2, 'has no version 701. These are stored:\n  VERSION'],
    [{}, '', 1, 'no version that answered before'],
    [{ status: NO_VERSION }, '', 1, 'has no stored version'],
    [WITHOUT_DATA, '', 2, 'only one version'],
    [{ ...PROMOTED, status: { agreedUid: 'x' } }, ' --train', 2, 'joint network'],
    [{ ...PROMOTED, annotations: { 'murmuration.dev/job': 'job-1-a' } }, ' --train', 2, 'buyer of a job'],
    [{ status: OLD_OPERATOR }, ' --to 2400 --train', 2, 'older than release 0.5.0'],
    [{ ...PROMOTED, status: { observedGeneration: 1 } }, ' --timeout 1s', 3, 'Nothing was changed'],
  ])('changes nothing in case %#', async (stage, flags, exitCode, text) => {
    const { murmur, patches } = await clusterWith(modelAt(stage));
    const { code, out, err } = await murmur(`rollback rows${flags}`);
    expect(out + err).toContain(text);
    expect({ code, patches: patches() }).toEqual({ code: exitCode, patches: [] });
  });

  it('adds --train to the rollback that is in force', async () => {
    expect(parse((await murmurAt(ROLLED_BACK, 'rollback rows --train --dry-run')).out).spec.learning).toEqual({
      resumeFrom: GOOD.cid,
    });
  });

  it('does not overwrite a change of the spec since it has looked', async () => {
    const { murmur, patches } = await clusterWith(modelAt(PROMOTED), [], {
      [`GET ${PATH}/models/rows`]: modelAt({ generation: 3 }),
    });
    expect(await murmur('rollback rows')).toMatchObject({ code: 1, err: expect.stringContaining('Somebody else') });
    expect(patches()).toEqual([]);
  });

  const notFound = { ...condition('Serving', 'False', 'VersionNotFound'), observedGeneration: 2 };
  it.each<[Stage, number, string]>([
    [{ ...ROLLED_BACK, ready: 1 }, 3, 'after 2 s 1 of 2 validators serve it'],
    [PROMOTED, 1, 'managed in Git'],
    [{ ...ROLLED_BACK, served: BAD, status: { conditions: [notFound] } }, 1, 'VersionNotFound it is'],
    [
      { ...ROLLED_BACK, served: BAD, status: { serving: { policy: 'pinned', validators: { ready: 0, total: 0 } } } },
      0,
      'no validator runs',
    ],
    [{ ...ROLLED_BACK, status: { serving: { policy: 'pinned' } } }, 0, 'version 700 on most validators'],
  ])('ends its wait in case %#', async (stage, code, text) => {
    const { murmur } = await clusterWith(modelAt(PROMOTED), [modelAt({ ...ROLLED_BACK, served: BAD }), modelAt(stage)]);
    expect(await murmur('rollback rows --timeout 2s')).toMatchObject({ code, err: expect.stringContaining(text) });
  });
});

describe('murmur promote', () => {
  it('serves the held-back version with the command that `versions` advises', async () => {
    const after = [modelAt({ ...PROMOTED, served: GOOD }), modelAt({ ...PROMOTED, ready: 0 }), modelAt(PROMOTED)];
    const { murmur, patches } = await clusterWith(modelAt(HELD_BACK), after);
    const [, advice] = /murmur (promote .*)/.exec((await murmur('versions rows')).out)!;
    const { code, out, err } = await murmur(advice!);
    expect(patches().map(({ spec }) => spec)).toEqual([{ serving: { gate: { promoted: 2400 } } }]);
    expect(err).toMatch(/is 0\.440.*version 2400 on 2 of 2 validators/s);
    expect({ code, out }).toEqual({ code: 0, out: expect.stringContaining('murmur rollback rows') });
  });

  it.each<[Stage, object]>([
    [
      ROLLED_BACK,
      {
        metadata: { annotations: { [ROLLED_BACK_TO]: null } },
        spec: { serving: { version: 'best', gate: { promoted: 2400 } } },
      },
    ],
    [
      { served: GOOD, serving: { version: '700' } },
      { spec: { serving: { version: 'best', gate: { promoted: 2400 } } } },
    ],
  ])('removes pin %#', async (stage, patch) => {
    expect(parse((await murmurAt(stage, 'promote rows --dry-run')).out)).toEqual(patch);
  });

  it('gives a Model the weights in training back that it served before the rollback', async () => {
    const { metadata, spec } = parse(
      (await murmurAt({ earlier: [GOOD], serving: { version: 'latest' } }, 'rollback rows --dry-run')).out,
    );
    const { out } = await murmurAt({ served: GOOD, ...metadata, ...spec }, 'promote rows --dry-run');
    expect(parse(out)).toEqual({
      metadata: { annotations: { [ROLLED_BACK_TO]: null, [ROLLED_BACK_FROM]: null } },
      spec: { serving: { version: 'latest' } },
    });
  });

  it.each<[Stage, string, number, string]>([
    [{}, '', 0, 'nothing to promote'],
    [PROMOTED, ' 2400', 0, 'nothing to promote'],
    [{}, ' 700', 1, 'the best version is 2400'],
    [{ served: GOOD, best: FIXED }, ' 2400', 1, 'the best version is 4000'],
  ])('changes nothing in case %#', async (stage, words, exitCode, text) => {
    const { murmur, patches } = await clusterWith(modelAt(stage));
    const { code, out, err } = await murmur(`promote rows${words}`);
    expect(out + err).toContain(text);
    expect({ code, patches: patches() }).toEqual({ code: exitCode, patches: [] });
  });
});
