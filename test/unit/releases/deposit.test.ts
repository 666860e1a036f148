/** The files of a validator with a deposit, and of its operator, as release 0.3.0 has written them. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { readJournal } from '../../../src/market/chain/send/journal.ts';
import { decodeCertified, Ledger } from '../../../src/market/settlement/index.ts';
import { publicKeyOf } from '../../../src/network/trust/index.ts';
import { ProtectionStore } from '../../../src/network/trust/signer/protection.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { restore } from './archives.ts';

describe('of a deposit of 0.3.0,', () => {
  const folder = scratchFolder();
  let facts: { readonly rows: readonly object[] };
  const read = (pattern: string): readonly Buffer[] =>
    globSync(join(folder, pattern))
      .sort()
      .map((file) => readFileSync(file));

  beforeAll(() => {
    facts = restore('deposit-0.3.0', folder);
  });

  test('the signer knows its votes on versions and on statements', async () => {
    const signed = await ProtectionStore.read(join(folder, 'protection'), publicKeyOf(read('stake.key')[0]!));
    expect(signed.map(({ age }) => age)).toEqual([3200, 3400, 3600, 2]);
  });

  test('the ledger has the same work', () => {
    const ledger = new Ledger(JSON.parse(String(read('state/settlement/*/ledger.json')[0])));
    expect(ledger.rows(0, 9)).toEqual(facts.rows);
  });

  test('the statements have their periods and signatures', () => {
    const statements = read('state/settlement/*/*.statement').map((bytes) => decodeCertified(bytes));
    expect(statements.map(({ statement, signatures }) => [statement.period, signatures.length])).toEqual([
      [1, 3],
      [2, 3],
    ]);
  });

  test('the journal has its nonce, and what it spends', () => {
    expect(readJournal('us', String(read('journal.json')[0]))).toMatchObject([
      { id: 'bond', nonce: 0, spends: { contract: 'jobs', amount: 5n } },
    ]);
  });
});
