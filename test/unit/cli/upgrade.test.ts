import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ValidatorFleet } from '../../../src/api/index.ts';
import { upgradePause } from '../../../src/cli/commands/upgrade.ts';
import { upgradesText } from '../../../src/cli/render/upgrades.ts';
import { earlierRevision, returnTo } from '../../../src/cli/upgrade/earlier-spec.ts';
import { chooseFleet, fleetUpgrade } from '../../../src/cli/upgrade/fleet-upgrade.ts';
import { FakeApi } from './fake-api.ts';
import { fakeIo } from './fake-io.ts';

const SINCE = '2026-11-21T12:00:00Z';
const NOW = Date.parse('2026-11-21T12:05:00Z');

/** A fleet with these revisions: the image, and the fields that its template had. */
function fleet(spec: object, revisions: readonly (readonly [string, object])[], status: object = {}): ValidatorFleet {
  const parsed = ValidatorFleet.parse({
    ...{
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'ValidatorFleet',
      metadata: { name: 'flock', namespace: 'garden' },
    },
    spec: { replicas: 4, template: { spec } },
  });
  const recorded = revisions.map(([image, fields], at) => {
    const defaults = {
      imagePullPolicy: 'IfNotPresent',
      imagePullSecrets: [],
      resources: parsed.spec.template.spec.resources,
    };
    return { number: at + 1, hash: `h${at + 1}`, image, since: SINCE, pod: JSON.stringify({ ...defaults, ...fields }) };
  });
  return { ...parsed, status: { defaultImage: 'm:2', revisions: recorded, ...status } };
}

it('murmur upgrade pause reads the fleet again if the operator has written its status meanwhile', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-upgrade-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = '/apis/murmuration.dev/v1alpha1/namespaces/garden/validatorfleets';
  let reads = 0;
  const at = (version: number) => {
    const one = fleet({}, []);
    return { ...one, metadata: { ...one.metadata, uid: 'u', resourceVersion: String(version) } };
  };
  await using api = await FakeApi.start({
    [`GET ${path}`]: () => ({ metadata: { resourceVersion: '9' }, items: [at(++reads)] }),
    [`PATCH ${path}/flock`]: (_, body) => (JSON.parse(body).metadata.resourceVersion === '3' ? at(4) : 409),
  });
  const io = fakeIo({ env: { HOME: folder }, folder });
  await upgradePause({ kubeconfig: await api.kubeconfig(folder), namespace: 'garden' }, io);
  expect([reads, io.written.out()]).toEqual([3, expect.stringContaining('Updates of flock are paused.')]);
});

describe('murmur upgrade undo', () => {
  it('returns to what validators ran before the last upgrade, or to the revision that is asked for', () => {
    const three = [
      ['m:1', {}],
      ['m:2', {}],
      ['m:3', {}],
    ] as const;
    const upgrade = { phase: 'Canary' as const, since: SINCE, from: 1, to: 3, before: [] };
    expect(earlierRevision(fleet({}, three), undefined).number).toBe(2);
    expect(earlierRevision(fleet({}, three, { upgrade }), undefined).number).toBe(1);
    expect(earlierRevision(fleet({}, three, { upgrade }), 2).number).toBe(2);
    expect(() => earlierRevision(fleet({}, three), 3)).toThrow('Fleet flock asks for revision 3 already.');
    expect(() => earlierRevision(fleet({}, three), 7)).toThrow('Fleet flock has no revision 7.');
    expect(() => earlierRevision(fleet({}, [['m:1', {}]]), undefined)).toThrow('No earlier revision');
  });

  it('follows the default image again if it is still the same', () => {
    const pinned = fleet({ image: 'm:test' }, [
      ['m:2', {}],
      ['m:test', { image: 'm:test' }],
    ]);
    const back = returnTo(pinned, earlierRevision(pinned, undefined));
    expect(back).toEqual({ isPinned: false, patch: { spec: { template: { spec: { image: null } } } } });
  });

  it('names the earlier default image if there is another one now', () => {
    const upgraded = fleet({}, [
      ['m:1', {}],
      ['m:2', {}],
    ]);
    const back = returnTo(upgraded, earlierRevision(upgraded, undefined));
    expect(back).toEqual({ isPinned: true, patch: { spec: { template: { spec: { image: 'm:1' } } } } });
  });

  it('removes fields that the earlier template did not have', () => {
    const podTemplate = { spec: { priorityClassName: 'high' } };
    const changed = fleet({ podTemplate }, [
      ['m:2', {}],
      ['m:2', { podTemplate }],
    ]);
    expect(returnTo(changed, earlierRevision(changed, undefined)).patch).toEqual({
      spec: { template: { spec: { podTemplate: null } } },
    });
  });
});

describe('murmur upgrade status', () => {
  it('says how far an upgrade is, what it waits for, and lists the revisions of a single fleet', () => {
    const upgrade = { phase: 'Canary' as const, since: SINCE, from: 1, to: 2, before: [] };
    const message = '1 of 4 validators run the current template.';
    const conditions = [
      { type: 'Converged', status: 'False' as const, reason: 'InProgress', message, lastTransitionTime: SINCE },
    ];
    const one = fleet(
      {},
      [
        ['m:1', {}],
        ['m:2', {}],
      ],
      { upgrade, conditions, updatedReplicas: 1 },
    );
    expect(upgradesText([fleetUpgrade(one)], NOW)).toEqual([
      'FLEET  UPGRADE  SINCE      UPDATED  REVISION  IMAGE',
      'flock  Canary   5 min ago  1/4      2         m:2',
      '',
      `flock: ${message}`,
      '',
      'REVISION  IMAGE  SINCE',
      '2         m:2    5 min ago',
      '1         m:1    5 min ago',
    ]);
  });

  it('needs a name only if there are several fleets', () => {
    const one = fleet({}, []);
    const other = { ...one, metadata: { ...one.metadata, name: 'herd' } };
    expect(chooseFleet([one], undefined, 'garden')).toBe(one);
    expect(chooseFleet([one, other], 'herd', 'garden')).toBe(other);
    expect(() => chooseFleet([one, other], undefined, 'garden')).toThrow('Namespace garden has 2 fleets.');
  });
});
