import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type CertifiedStatement, ZERO_HASH } from '../../../../src/chain/index.ts';
import { realDisk } from '../../../../src/disk/index.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { Books } from '../../../../src/validator/settlement/books.ts';
import { KEYS } from '../../settlement/fixtures.ts';
import { folder, silent } from '../fixtures.ts';

const [key] = KEYS;
const statementOf = (period: number): CertifiedStatement => ({
  statement: { period, members: [], verdicts: [], accounts: ZERO_HASH },
  accounts: {
    reports: [{ job: 1, work: [5], pays: [{ key, amount: 10n ** 30n }], abandoned: [], isDone: false }],
    versions: [],
  },
  votingSet: ZERO_HASH,
  signatures: [],
});

it('ledger and statements outlast a restart and a damaged file, and belong to one deployment', async () => {
  const stateDir = await folder();
  const open = (network: string) =>
    Books.open({ stateDir, network, disk: realDisk, problems: new Problems(), log: silent });
  const books = await open('one');
  books.ledger.addMerge({ job: 1, period: 3, key }, { before: 1, after: 0.5 });
  for (const period of [2, 1]) books.add(statementOf(period));
  await books.save();
  const [name] = await readdir(join(stateDir, 'settlement'));
  await writeFile(join(stateDir, 'settlement', name!, '3.statement'), 'damaged');

  const again = await open('one');
  expect(again.statements).toEqual([statementOf(1), statementOf(2)]);
  expect(again.ledger.rows(3, 3)).toMatchObject([{ tallies: [{ key, claimed: 500_000 }] }]);
  expect((await open('another')).statements).toEqual([]);
});
