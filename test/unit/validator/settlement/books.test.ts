import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { type CertifiedStatement, ZERO_HASH } from '../../../../src/market/chain/index.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { Books, type BooksOptions } from '../../../../src/validator/settlement/books.ts';
import { KEYS } from '../../market/settlement/fixtures.ts';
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

const openIn = (stateDir: string, options: Partial<BooksOptions> = {}) =>
  Books.open({
    stateDir,
    network: 'one',
    deployment: 'first',
    isOwn: () => true,
    disk: realDisk,
    problems: new Problems(),
    log: silent,
    ...options,
  });

/** A volume with work and a statement of period 100. */
async function usedVolume(): Promise<string> {
  const stateDir = await folder();
  const books = await openIn(stateDir);
  books.ledger.addMerge({ job: 1, period: 3, key }, { before: 1, after: 0.5 });
  books.add(statementOf(100));
  await books.save();
  return stateDir;
}

it('ledger and statements outlast a restart and a damaged file, and belong to one deployment', async () => {
  const stateDir = await folder();
  const open = (network: string) => openIn(stateDir, { network });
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

it('a second deployment of one name begins with empty books, also after a restart', async () => {
  const stateDir = await usedVolume();
  const second = await openIn(stateDir, { deployment: 'second' });
  second.add(statementOf(1));
  await second.save();
  const again = await openIn(stateDir, { deployment: 'second' });
  expect([again.statements, again.ledger.rows(3, 3)]).toEqual([[statementOf(1)], []]);
});

it('books that name no deployment, as those of 0.3.0, are kept unless their statements are for another', async () => {
  const stateDir = await usedVolume();
  const [name] = await readdir(join(stateDir, 'settlement'));
  await rm(join(stateDir, 'settlement', name!, 'deployment'));
  expect((await openIn(stateDir)).statements).toEqual([statementOf(100)]);
  expect((await openIn(stateDir, { isOwn: () => false })).statements).toEqual([]);
});
