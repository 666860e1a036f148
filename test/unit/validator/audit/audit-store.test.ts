import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { type AuditOutcome, findingsOf } from '../../../../src/network/audit/index.ts';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import { AuditBook } from '../../../../src/validator/audit/audit-book.ts';
import { openAuditStore } from '../../../../src/validator/audit/audit-store.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { folder, peer, silent } from '../fixtures.ts';

const HOUR_MS = 3_600_000;
const subject = { peerId: peer(1), model: 'model' };
const mark = { run: 3, counter: 100 };
const found = (...outcomes: AuditOutcome[]) =>
  findingsOf({ count: 100 * outcomes.length, steps: 10, stride: 100, outcomes });
const open = (stateDir: string, now: number) =>
  openAuditStore({ stateDir, self: peer(0), disk: realDisk, now: () => now, problems: new Problems(), log: silent });

it('marks and findings survive a restart, and runs grow although the clock went back', async () => {
  const stateDir = await folder();
  const before = await open(stateDir, 9000);
  const run = before.book.nextRun();
  before.book.advance(subject, mark);
  before.book.add(subject, found('passed', 'unanswered'));
  await before.save();
  const { book } = await open(stateDir, 5000);
  expect([book.mark(subject), book.findings(subject)]).toEqual([mark, found('passed', 'unanswered')]);
  expect([run, book.nextRun()]).toEqual([9000, 9001]);
});

it('a validator without audits writes nothing', async () => {
  const stateDir = await folder();
  await (await open(stateDir, 0)).save();
  expect(await readdir(stateDir)).toEqual([]);
});

it('a damaged file is ignored', async () => {
  const stateDir = await folder();
  await mkdir(path.join(stateDir, 'audits'));
  await writeFile(path.join(stateDir, 'audits', 'book.json'), '{"v":1,"run":"x"}');
  expect((await open(stateDir, 5000)).book.nextRun()).toBe(5000);
});

it('findings expire after a day, and a mark only when its validator has left too', () => {
  let now = 0;
  const book = new AuditBook(() => now);
  book.advance(subject, mark);
  for (; now < 30 * HOUR_MS; now += HOUR_MS / 2) book.add(subject, found('passed'));
  now -= 1;
  book.prune(() => false);
  expect(book.findings(subject).updates).toBe(48 * 100);
  now += 24 * HOUR_MS;
  book.prune(() => true);
  expect([book.findings(subject).updates, book.mark(subject)]).toEqual([0, mark]);
  book.prune(() => false);
  expect(book.mark(subject)).toBeUndefined();
});

it.each<[AuditOutcome[], number]>([
  [['unanswered', 'passed'], 1],
  [['worthless', 'worthless', 'worthless'], 1],
  [['unanswered', 'invalid', 'passed', 'passed'], 0.5],
  [['unanswered', 'unanswered', 'unanswered'], 0],
])('the outcomes %j leave %d of a reputation, however many merges are good', (outcomes, left) => {
  const book = new AuditBook(() => 0);
  book.advance(subject, mark);
  book.add(subject, found(...outcomes));
  const reputation = new ReputationBook({ now: () => 0 });
  reputation.audited(book.standings());
  for (let merge = 0; merge < 200; merge++) reputation.mergeEffect(subject.peerId, 0.1);
  expect(reputation.of(subject.peerId).learning).toBeCloseTo(left);
});
