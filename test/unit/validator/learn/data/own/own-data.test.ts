import { mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { realDisk } from '../../../../../../src/lib/disk/index.ts';
import { DataError, safe } from '../../../../../../src/ml/data/index.ts';
import { POLL_MS } from '../../../../../../src/validator/learn/data/data-watch.ts';
import { loadFiles } from '../../../../../../src/validator/learn/data/load-files.ts';
import { OwnData } from '../../../../../../src/validator/learn/data/own/own-data.ts';
import { ownFilesOf } from '../../../../../../src/validator/learn/data/own/own-files.ts';
import { LOAN_DATA } from '../../../../ml/data/own/loans.ts';
import { folder, Sleeps, silent } from '../../../fixtures.ts';
import { digits } from '../../../flock.ts';

/** Own data at `own` that a learner has read at age 100. */
async function watching(data: object = LOAN_DATA, names = ['own']) {
  const mounts = await folder();
  let time = 0;
  const write = async (text: string, name = names.at(-1)!) => {
    const file = path.join(mounts, name);
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, text);
    await utimes(file, ++time, time);
  };
  for (const name of names) await write('old', name);
  const [model, sleeps, stop] = [digits({ data }), new Sleeps(), new AbortController()];
  onTestFinished(() => stop.abort());
  const options = { mounts, ownData: path.join(mounts, 'own'), folder: path.join(mounts, 'state'), disk: realDisk };
  const load = () => loadFiles(model, options, stop.signal);
  const check = vi.fn(async () => {});
  const files = { ...ownFilesOf(model, { ...options, load })!, check };
  const start = async (age: number) => {
    const started = new OwnData({ files, sleep: sleeps.sleep, monotonic: () => 0, log: silent });
    await started.begin();
    await started.take(await load(), [], age);
    return started;
  };
  const own = await start(100);
  const replaced = own.untilReplaced(stop.signal).then(() => true);
  /** Whether the files are to be read again after so many polls. */
  const poll = async (times: number): Promise<boolean> => {
    const again = sleeps.until(POLL_MS, sleeps.asked.length + 1).then(() => false);
    await sleeps.next(POLL_MS);
    return (await Promise.race([replaced, again])) || (times > 1 && poll(times - 1));
  };
  return { own, write, poll, check, start, remove: () => rm(options.ownData) };
}

it.each([
  ['a file', LOAN_DATA, ['own']],
  ['a file beside a reference file', { source: { builtin: 'digits' }, partition: 'own' }, ['own']],
  ['a file in a folder', LOAN_DATA, ['own/a/1', 'own/b/2']],
  ['the file with the labels', { ...LOAN_DATA, label: undefined, labels: { file: 'labels' } }, ['own', 'labels']],
])('notices other content of the same size in %s', async (_, data, names) => {
  const { write, poll } = await watching(data, names);
  expect(await poll(2)).toBe(false);
  await write('new');
  expect(await poll(2)).toBe(true);
});

it('waits while a file is being written, also if that goes on while it is tried', async () => {
  const { write, poll, check } = await watching();
  for (const text of ['n', 'ne']) {
    await write(text);
    expect(await poll(1)).toBe(false);
  }
  check.mockImplementationOnce(() => write('new'));
  expect([await poll(1), await poll(2)]).toEqual([false, true]);
});

it('tries a broken file once, and takes the next good one', async () => {
  const { own, write, poll, check } = await watching();
  check.mockRejectedValueOnce(new DataError('DataMalformed', safe`Row 7 is cut off.`));
  await write('broken');
  expect([await poll(4), own.findings.refusal]).toEqual([false, 'Row 7 is cut off.']);
  await write('new');
  expect([await poll(2), own.findings.refusal]).toEqual([true, undefined]);
});

it('says that the file is gone, and goes on as before when it is back', async () => {
  const { own, write, poll, remove } = await watching();
  await remove();
  expect([await poll(2), own.findings.refusal]).toEqual([false, expect.stringContaining('cannot be read')]);
  await write('old');
  expect([await poll(2), own.findings.refusal]).toEqual([false, undefined]);
});

it('knows after a restart whether the data are new', async () => {
  const { write, start } = await watching();
  expect((await start(200)).findings.age).toBe(100);
  await write('new');
  expect((await start(300)).findings.age).toBe(300);
});

it('warns once if the file of the ValidatorNode takes the place of one that was sent', async () => {
  const loaded = { data: Uint8Array.of(1) };
  const state = await folder();
  const options = {
    name: 'west',
    ownData: path.join(state, 'own'),
    folder: state,
    disk: realDisk,
    load: async () => loaded,
  };
  const warnings = async (data: object) => {
    const files = ownFilesOf(digits({ data }), options);
    const own = new OwnData({ files, sleep: new Sleeps().sleep, monotonic: () => 0, log: silent });
    await own.take(loaded, [], 0);
    return own.findings.misfits;
  };
  expect(await warnings({ ...LOAN_DATA, ownFiles: [{ node: 'west', cid: `bafyrei${'a'.repeat(52)}` }] })).toEqual([]);
  expect(await warnings(LOAN_DATA)).toEqual([expect.stringContaining('no longer names the file')]);
  expect(await warnings(LOAN_DATA)).toEqual([]);
});
