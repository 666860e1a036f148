import { expect, it } from 'vitest';
import { POD_FIELDS, type ValidatorFleet, type ValidatorNode } from '../../../../src/api/index.ts';
import { buildNode } from '../../../../src/operator/fleet/children/node.ts';
import {
  contentOf,
  fleetWith,
  type Revision,
  truncateHistory,
} from '../../../../src/operator/fleet/upgrade/revision.ts';
import { plannedPodHash } from '../../../../src/operator/node/children/pod.ts';
import { Cluster, fleetOf, SETTING } from '../cluster.ts';

const made = (template: object): ValidatorFleet =>
  new Cluster().put(fleetOf('flock', { template: { spec: template } })) as unknown as ValidatorFleet;
const podOf = (fleet: ValidatorFleet): string => plannedPodHash(buildNode(fleet, 0), SETTING);
const revisionOf = (fleet: ValidatorFleet, image = SETTING.image): Revision => ({
  number: 1,
  since: '',
  ...contentOf(fleet.spec.template.spec as ValidatorNode['spec'], image),
});

/** Another value than the default for every field of a template. */
const CHANGES: Readonly<Record<string, unknown>> = {
  vllm: { resources: { gpu: { count: 1 } } },
  image: 'murmuration:other',
  imagePullPolicy: 'Always',
  imagePullSecrets: [{ name: 'registry' }],
  resources: { requests: { cpu: '70m' } },
  storage: { size: '2Gi', retain: 'Retain' },
  stake: { amount: 5 },
  data: { configMap: 'rows' },
  queue: 'gpus',
  cordon: true,
  paused: true,
  podTemplate: { spec: { priorityClassName: 'high' } },
};
/** They cannot change in a fleet that exists, or not be set in a template. */
const FIXED = ['network', 'identity'];

it('contains all fields of a template that change a pod, and no others', () => {
  const plain = made({});
  expect([...Object.keys(CHANGES), ...FIXED].sort()).toEqual(
    [...new Set([...Object.keys(plain.spec.template.spec), ...POD_FIELDS])].sort(),
  );
  const changing = Object.entries(CHANGES).filter(([field, value]) => podOf(made({ [field]: value })) !== podOf(plain));
  expect(changing.map(([field]) => field).sort()).toEqual([...POD_FIELDS].sort());
});

it('gives back the pods of an earlier template, and keeps fields that are not part of it', () => {
  const before = made({
    resources: { requests: { cpu: '70m' } },
    podTemplate: { spec: { priorityClassName: 'high' } },
  });
  const now = made({ image: 'murmuration:other', stake: { amount: 5 }, storage: { size: '9Gi' } });
  const back = fleetWith(now, revisionOf(before), SETTING.image);
  expect(podOf(back)).toBe(podOf(before));
  expect(back.spec.template.spec).toMatchObject({ stake: { amount: 5 }, storage: { size: '9Gi' } });
  expect(back.spec.template.spec.image).toBeUndefined();
});

it('names the default image of then if there is another one now', () => {
  const back = fleetWith(made({}), revisionOf(made({}), 'murmuration:old'), 'murmuration:new');
  expect(back.spec.template.spec.image).toBe('murmuration:old');
});

it('is kept as long as there is room, or while validators run it', () => {
  const all = Array.from({ length: 14 }, (_, at) => ({ ...revisionOf(made({})), number: at + 1 }));
  expect(truncateHistory(all, 2).map(({ number }) => number)).toEqual([2, 7, 8, 9, 10, 11, 12, 13, 14]);
  const large = all.map((revision) => ({ ...revision, pod: 'x'.repeat(50_000) }));
  expect(truncateHistory(large, 2).map(({ number }) => number)).toEqual([2, 13, 14]);
});
