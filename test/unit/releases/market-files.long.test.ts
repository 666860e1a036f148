/** What release 0.3.0 makes of the files of a market with workers, after a rollback. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type DeploymentFile, ZERO_HASH } from '../../../src/market/chain/index.ts';
import { type Entry, readJournal, writeJournal } from '../../../src/market/chain/send/journal.ts';
import { anAddress } from '../market/chain/views.ts';
import { folder } from '../validator/fixtures.ts';
import { hasHistory, unpack } from './sources.ts';

const contract = anAddress(1);
const older = async (file: string) => createRequire(import.meta.url)(join(await unpack('0.3.0', await folder()), file));

test.runIf(hasHistory())('release 0.3.0 keeps all nonces of a journal with the pay of a worker', async () => {
  const old = await older('chain/send/journal.ts');
  const sent = { hashes: [ZERO_HASH], gas: 1n, maxFee: 2n, tip: 1n, sentAt: 0, sentIn: 0 };
  const bond: Entry = { ...sent, id: 'bond', nonce: 0, spends: { contract: 'jobs', amount: 5n } };
  const pay: Entry = { ...sent, id: 'payWorker', nonce: 1, spends: { contract, amount: 7n } };
  const text = writeJournal('us', [bond, pay]);
  expect(readJournal('us', text)).toEqual([bond, pay]);
  const kept = old.readJournal('us', text);
  expect(kept).toEqual([bond, { ...pay, spends: undefined }]);
  expect(readJournal('us', old.writeJournal('us', kept))).toEqual(kept);
});

test.runIf(hasHistory())('release 0.3.0 reads a deployment with the contract for workers', async () => {
  const old = await older('chain/schemas.ts');
  const contracts = { stakes: contract, jobs: contract, storage: contract, governance: contract };
  const market: DeploymentFile = { v: 1, chainId: 1, contracts, network: 'n', endpoints: [], transactions: [] };
  const file: DeploymentFile = { ...market, workers: { contract, transaction: ZERO_HASH } };
  expect(old.deploymentFileSchema.parse(file)).toEqual(market);
});
