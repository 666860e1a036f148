import { EventEmitter } from 'node:events';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, vi } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { versionOfDigest } from '../../../../src/network/chunks/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import type { ValidatorEventMap } from '../../../../src/validator/events.ts';
import { CertificateStore } from '../../../../src/validator/volume/certificates.ts';
import { EMPTY_HISTORY, HistoryStore } from '../../../../src/validator/volume/history-store.ts';
import { leftoverSweep } from '../../../../src/validator/volume/leftovers.ts';
import { Fleet, MODEL } from '../../network/trust/votes/fleet.ts';
import { folder, silent } from '../fixtures.ts';

const DAY_MS = 24 * 3_600_000;
const DIGEST = `0x${'ab'.repeat(32)}`;
const NOTHING = { folders: [], certificates: 0, hasHistory: false, isInCertifier: false };
const CERTIFICATE = { folders: [MODEL], certificates: 1, hasHistory: false, isInCertifier: true };
const ALL = { ...CERTIFICATE, hasHistory: true };

const fleet = new Fleet();
fleet.advance(100);
await fleet.seconds(1);
const { certifier } = fleet.validators[0]!;
const certificate = certifier.latest(MODEL)!;

it.each([
  ['nothing after a day', { models: [] }, DAY_MS, NOTHING],
  ['its certificate for a day', { models: [] }, DAY_MS - 1, CERTIFICATE],
  [
    'the certificate of a sold result',
    { models: [], chain: { work: [{ result: { version: DIGEST } }] } },
    DAY_MS,
    CERTIFICATE,
  ],
  ['everything if it has come back', { models: [{ uid: MODEL }] }, DAY_MS, ALL],
  ['everything if it is kept', { models: [], members: [{ role: 'observer', keptModels: [MODEL] }] }, DAY_MS, ALL],
  ['everything while the Models are not known', undefined, DAY_MS, ALL],
])('on a full volume, a deleted Model leaves %s', async (_what, charter, afterMs, left) => {
  certifier.accept(certificate);
  const stateDir = await folder();
  const certificates = await CertificateStore.open(path.join(stateDir, 'certificates'), vi.fn());
  await certificates.add({ ...certificate, version: `${versionOfDigest(DIGEST)}` }, 1);
  const history = await HistoryStore.open(path.join(stateDir, 'models'), { check: async () => true }, vi.fn());
  history.set(MODEL, { ...EMPTY_HISTORY, run: { digest: 'a', from: 1 } });
  await history.save();
  const events = new EventEmitter<ValidatorEventMap>().on('forgotten', (uid) => certifier.forget(uid));
  let now = 0;
  const world = { disk: realDisk, monotonic: () => now };
  const sweep = leftoverSweep({ options: { stateDir }, state: { certificates, history }, events, world, log: silent });
  await sweep({ models: [] }, true);
  now = afterMs;
  await sweep(charter as Charter | undefined, true);
  expect({
    folders: await readdir(path.join(stateDir, 'certificates')),
    certificates: certificates.list().length,
    hasHistory: history.of(MODEL) !== EMPTY_HISTORY,
    isInCertifier: certifier.latest(MODEL) !== undefined,
  }).toEqual(left);
});
