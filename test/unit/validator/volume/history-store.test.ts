import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, vi } from 'vitest';
import { EMPTY_HISTORY, type History, HistoryStore } from '../../../../src/validator/volume/history-store.ts';
import { versionCid } from '../../network/trust/fixtures.ts';
import { folder } from '../fixtures.ts';

const HISTORY: History = {
  v: 1,
  approved: { cid: versionCid(2), age: 200, lead: { metric: 'balancedAccuracy', value: 0.86, baseline: 0.5 } },
  earlier: [{ cid: versionCid(1), age: 100, until: 5 }],
  run: {
    digest: 'run',
    from: 300,
    best: { cid: versionCid(3), age: 400 },
    validationLoss: 0.7,
    score: { metrics: { loss: 0.7 }, baseline: { loss: 0.69 } },
  },
};

const ALL_BLOCKS = { check: async () => true };

it('keeps a history over a restart, and has nothing to write until it changes', async () => {
  const [root, onUnreadable] = [await folder(), vi.fn()];
  const store = await HistoryStore.open(root, ALL_BLOCKS, onUnreadable);
  store.set('model', HISTORY);
  expect(store.isSaved).toBe(false);
  await store.save();
  const again = await HistoryStore.open(root, ALL_BLOCKS, onUnreadable);
  expect([again.of('model'), again.of('other')]).toEqual([HISTORY, EMPTY_HISTORY]);
  again.set('model', structuredClone(HISTORY));
  expect([store.isSaved, again.isSaved, onUnreadable.mock.calls]).toEqual([true, true, []]);
});

it.each([
  { kept: 1, expected: { v: 1, earlier: HISTORY.earlier, run: HISTORY.run } },
  { kept: 2, expected: { ...HISTORY, earlier: [] } },
])('forgets the versions that another release has deleted, and keeps version $kept', async ({ kept, expected }) => {
  const root = await folder();
  const store = await HistoryStore.open(root, ALL_BLOCKS, vi.fn());
  store.set('model', HISTORY);
  await store.save();
  const again = await HistoryStore.open(root, { check: async (cid) => `${cid}` === versionCid(kept) }, vi.fn());
  expect(again.of('model')).toEqual(expected);
});

it.each(['{"v":1,"earl', '{"v":2,"earlier":[]}'])(
  'names the unreadable file %s, and reads the others',
  async (text) => {
    const [root, onUnreadable] = [await folder(), vi.fn()];
    for (const [uid, content] of Object.entries({ broken: text, sound: JSON.stringify(HISTORY) })) {
      await mkdir(path.join(root, uid));
      await writeFile(path.join(root, uid, 'history.json'), content);
    }
    const store = await HistoryStore.open(root, ALL_BLOCKS, onUnreadable);
    expect([store.of('broken'), store.of('sound')]).toEqual([EMPTY_HISTORY, HISTORY]);
    expect(onUnreadable).toHaveBeenCalledExactlyOnceWith(path.join(root, 'broken/history.json'), expect.any(Error));
  },
);
