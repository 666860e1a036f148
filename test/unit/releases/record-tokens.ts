/**
 * Prints recorded/VERSION/tokens.json for the release that this checkout is: node test/unit/releases/record-tokens.ts
 * Run it once for each release. The file never changes afterwards.
 */
import { tmpdir } from 'node:os';
import { silent, systemClock } from '../../../src/lib/base/index.ts';
import { PretrainedCache } from '../../../src/ml/inference/index.ts';
import { receiptHeaderOf } from '../../../src/network/audit/index.ts';
import { observeTraining, REQUESTS, signerOf, TRAININGS, type Training } from './observe-tokens.ts';

const trainings: Record<string, object> = {};
for (const name of Object.keys(TRAININGS))
  trainings[name] = (await observeTraining(name as Training, tmpdir())).compared;

const receipts: Record<string, string> = {};
const cache = new PretrainedCache({ clock: systemClock, log: silent });
for (const [name, { family, ...call }] of Object.entries(REQUESTS)) {
  const signer = signerOf(family, cache, tmpdir());
  receipts[name] = receiptHeaderOf((await signer.ask(call)).receipt!);
  await signer.server.close();
}
await cache.close();
console.log(JSON.stringify({ trainings, receipts }, undefined, 2));
