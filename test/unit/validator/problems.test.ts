import { expect, it } from 'vitest';
import { VolumeFullError } from '../../../src/lib/disk/index.ts';
import { Problems } from '../../../src/validator/problems.ts';

const full = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
const failing = (error: Error) => async () => {
  throw error;
};

it('reports a full volume as a problem until the next write there succeeds', async () => {
  const problems = new Problems();
  for (const error of [
    full,
    Object.assign(new Error('quota'), { code: 'EDQUOT' }),
    new VolumeFullError('/state', 10),
  ]) {
    expect(await problems.writing('chunks', failing(error))).toBe(false);
    expect(problems.list()).toEqual([{ reason: 'VolumeFull', message: error.message }]);
    expect(await problems.writing('chunks', async () => undefined)).toBe(true);
    expect(problems.list()).toEqual([]);
  }
});

it('does not clear the problem after a write elsewhere', async () => {
  const problems = new Problems();
  await problems.writing('chunks', failing(full));
  await problems.writing('certificates', async () => undefined);
  expect(problems.list()).toHaveLength(1);
});

it('throws other errors', async () => {
  const problems = new Problems();
  await expect(problems.writing('chunks', failing(new Error('read-only')))).rejects.toThrow('read-only');
  expect(problems.list()).toEqual([]);
});

it('lists each reason once', async () => {
  const problems = new Problems();
  await problems.writing('chunks', failing(full));
  await problems.writing('certificates', failing(full));
  expect(problems.list().map(({ reason }) => reason)).toEqual(['VolumeFull']);
});

it('repeats what is written only once until there is room, and then has no problem', async () => {
  const problems = new Problems();
  const written: number[] = [];
  let isFull = true;
  for (const age of [1, 2]) {
    await problems.keeping('certificates', async () => {
      if (isFull) throw full;
      written.push(age);
    });
  }
  await problems.writeOverdue();
  expect(problems.list()).toHaveLength(1);
  isFull = false;
  await problems.writeOverdue();
  await problems.writeOverdue();
  expect([written, problems.list()]).toEqual([[1, 2], []]);
});

it('clears the problem of a write that is not repeated when it would fit', async () => {
  const problems = new Problems();
  await problems.writing('proposal', () => Promise.reject(new VolumeFullError('/state', 10)));
  problems.clearIfFits('proposal', 9);
  expect(problems.list()).toHaveLength(1);
  problems.clearIfFits('proposal', 10);
  expect(problems.list()).toEqual([]);
});
