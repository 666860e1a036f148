import { expect, it } from 'vitest';
import { MAX_HISTORY, type Model, type StoredVersionStatus } from '../../../../src/api/index.ts';
import { roundTrip } from '../../../../src/lib/codec/index.ts';
import { SHARED_BYTES } from '../../../../src/operator/model/charter-room.ts';
import { charterContent, contentDigest, type NetworkWorld } from '../../../../src/operator/network/plan.ts';
import { relevant } from '../../../../src/operator/watch/watched.ts';
import { NOW } from '../cluster.ts';
import { modelWith, version } from '../model/reporting-fleet.ts';

const lead = { metric: 'balancedAccuracy', value: '0.86', baseline: '0.333' } as const;
const entry = (age: number, servedUntil?: string): StoredVersionStatus => ({
  ...{ cid: version(age).cid, short: '', age, updates: age, lead },
  ...(servedUntil && { servedUntil }),
});

/** A Model with a gate, in which one version is served and others were before. */
function serving(age: number, { earlier = [] as readonly number[], isHeld = false, spec = {} } = {}): Model {
  const versions = [entry(age), ...earlier.map((one) => entry(one, new Date(NOW).toISOString()))];
  const status = { versions, servedVersion: entry(age), ...(isHeld && { heldBack: entry(9000) }) };
  return { ...modelWith({ serving: { gate: {} }, ...spec }), status };
}

const contentOf = (models: readonly Model[]) =>
  charterContent({ nodes: [], shards: [], users: [], operator: 'o', nowSeconds: 0, models } as unknown as NetworkWorld);

it.each([
  ['a better version is approved', false, serving(700), serving(800)],
  ['a version becomes an earlier one', true, serving(700), serving(800, { earlier: [700] })],
  ['a version is held back', true, serving(700), serving(700, { isHeld: true })],
  ['another version answers during a hold', true, serving(700, { isHeld: true }), serving(800, { isHeld: true })],
  [
    'a number in the spec is found',
    true,
    serving(700, { spec: { serving: { version: '800' } } }),
    serving(800, { spec: { serving: { version: '800' } } }),
  ],
])('a new charter is needed when %s: %s', (_, isNeeded, before, after) => {
  expect(contentDigest(contentOf([before])) !== contentDigest(contentOf([after]))).toBe(isNeeded);
  expect(JSON.stringify(relevant.charter(before)) !== JSON.stringify(relevant.charter(after))).toBe(isNeeded);
});

it('the charter is planned again when the best version answers after a pin on a newer one', () => {
  const [pinned, best] = [serving(800), serving(700)].map((model) =>
    relevant.charter({ ...model, status: { ...model.status, bestVersion: entry(700) } }),
  );
  expect(best).not.toEqual(pinned);
});

it('a Model without a gate and without earlier versions has no history in the charter', () => {
  expect(contentOf([serving(700, { spec: { serving: { gate: { enabled: false } } } })]).models[0]).not.toHaveProperty(
    'history',
  );
});

it('histories take only the room that is left, and one with a held-back version comes first', () => {
  const earlier = Array.from({ length: MAX_HISTORY }, (_, at) => 10 ** 14 + at);
  const architecture = { layers: [{ class_name: 'Dense', config: { note: 'x'.repeat(1100) } }] };
  const spec = { architecture, versions: { history: MAX_HISTORY } };
  const [usual, held] = [false, true].map((isHeld) => serving(700, { earlier, spec, isHeld }));
  const models = Array.from({ length: 256 }, (_, at) => ({
    ...(at === 255 ? held! : usual!),
    metadata: { name: `m${1000 + at}`, uid: `${at}` },
  }));
  const content = contentOf(models);
  const withHistory = content.models.filter(({ history }) => history !== undefined);
  expect([content.models.length, withHistory.at(-1)?.history?.isHeld]).toEqual([256, true]);
  expect(withHistory.length).toBeLessThan(256);
  expect(roundTrip(JSON.parse(JSON.stringify(content)))?.bytes).toBeLessThan(SHARED_BYTES);
});
