import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { planLeases } from '../../../src/operator/privacy/leases.ts';
import { startValidator } from '../../../src/validator/index.ts';
import { POLL_MS } from '../../../src/validator/learn/data/data-watch.ts';
import { LOAN_DATA, loans } from '../ml/data/own/loans.ts';
import { DIGITS } from '../ml/learning/fleet.ts';
import { digits, eventually, Flock } from './flock.ts';
import { tapTraffic } from './traffic.ts';

/** Starts a validator for each file. They poll quickly; the helpers are about the first. */
async function owners(flock: Flock, files: readonly string[]) {
  const birds = await Promise.all(files.map((_, i) => flock.hatch(`flock-${i}`)));
  const write = (text: string, at = 0) => writeFile(path.join(birds[at]!.folder, 'own.csv'), text);
  await Promise.all(files.map((text, at) => write(text, at)));
  let lines = '';
  const log = pino({}, { write: (line) => (lines += line) });
  // After a slow poll, the wait is a multiple of the measured time.
  const isPoll = (ms: number) => ms === POLL_MS || (ms > POLL_MS && !Number.isInteger(ms));
  const sleep = (ms: number, signal: AbortSignal) => setTimeout(isPoll(ms) ? 200 : ms, undefined, { signal });
  const members = birds.map(({ member }) => member);
  await flock.charter(members, []);
  for (const bird of birds) await flock.start(bird, { sleep }, (options) => startValidator({ ...options, log }));
  const model = async (at = 0) => (await flock.status(`flock-${at}`)).models[0] ?? {};
  const ask = async (route: string, init?: RequestInit) =>
    (await fetch(`${flock.birds.get('flock-0')?.running.url}${route}`, init)).text();
  return { members, write, model, ask, logged: (text: string) => lines.includes(text) };
}

const until = (what: string, holds: () => boolean | Promise<boolean>) =>
  eventually(what, 60, async () => (await holds()) || undefined);

test('a corrected export is learned and served, also after an early stop, and a broken one changes nothing', async () => {
  await using flock = await Flock.make();
  const inverted = loans(1, 800, ({ outcome }) => ({ outcome: outcome === 'late' ? 'repaid' : 'late' }));
  const { members, write, model, ask, logged } = await owners(flock, [`${inverted}secret,1,1,late\n`]);
  const spec = {
    data: LOAN_DATA,
    learning: { waitMilliseconds: 50, earlyStopping: { patience: 400 } },
    versions: { everyAge: 100, keep: 20 },
    serving: { version: 'best' },
  };
  await flock.charter(members, [digits(spec)]);
  const body = JSON.stringify({ instances: [{ income: 4500, debt: 600, age: 55 }] });
  const predict = () => ask('/v1/models/digits:predict', { method: 'POST', body });
  const repaid = async (): Promise<number> => JSON.parse(await predict()).predictions?.[0][1];

  await until('the error to be logged', () => logged('secret'));
  expect((await predict()) + (await ask('/status'))).not.toContain('secret');

  await write(inverted);
  await until('an early stop', async () => {
    const { certified, best } = await model();
    return certified?.age - best?.age >= 400 && (await repaid()) < 0.1;
  });

  await write(`${loans(1, 400)}3000,9`);
  await until('the refusal', () => logged('Changed own data are not used'));
  expect((await model()).problem).toBeUndefined();

  const { age } = await model();
  await write(loans(1, 900));
  await until('right answers', async () => (await repaid()) > 0.9);
  expect((await model()).startedAtAge).toBeGreaterThanOrEqual(age);
});

test('with privacy, a new file gets no new steps, and what is found in it stays in the log', async () => {
  using traffic = tapTraffic();
  await using flock = await Flock.make();
  const rows = gunzipSync(DIGITS).toString().split('\n').slice(0, 300).join('\n');
  const { members, write, model, ask, logged } = await owners(flock, [rows, rows]);
  const trained = digits({
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own', missing: 'drop' },
    learning: { privacy: { epsilon: '8', steps: 160, samplingRate: '0.1' } },
    versions: { everyAge: 10 },
  });
  const terms = { privacy: trained.spec.learning.privacy!, recorded: undefined, spentInStatus: 0 };
  const both = () => Promise.all([model(0), model(1)]);
  await flock.charter(members, [{ ...trained, privacy: planLeases({ ...terms, reports: [] }) }]);
  await until('the data to be read', async () => (await both()).every(({ privacy }) => privacy));
  await flock.charter(members, [{ ...trained, privacy: planLeases({ ...terms, reports: await both() }) }]);
  await until('a version', async () =>
    (await both()).every(({ privacy, certified }) => certified && privacy.left === 0),
  );
  const { privacy: lease } = await model();

  await write(`${rows.replace(/^(\d+,\d+,\d+,\d+)/gm, '$1000')}\n${',0'.repeat(64)}\n`);
  await until('the new file', async () => logged('Column 4 has values around') && (await model()).privacy);
  expect((await model()).privacy).toEqual(lease);

  await write(`${rows}\nsecret${',0'.repeat(64)}\n`);
  await until('the refusal', () => logged('secret'));
  await until('the refusal to be reported', () => traffic.sent().includes('OwnDataOutdated'));
  const told = `${traffic.sent().toString('latin1')}${await ask('/status')}${await ask('/v1/models/digits/certificate')}`;
  for (const trace of ['secret', 'values around', 'OwnDataMismatch', 'missing cells'])
    expect([trace, logged(trace), told.includes(trace)]).toEqual([trace, true, false]);
});
