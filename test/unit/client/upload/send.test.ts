import { expect, it } from 'vitest';
import type { PackedUpload } from '../../../../src/client/upload/pack.ts';
import { type SendOptions, sendUpload } from '../../../../src/client/upload/send.ts';

it.each([
  ['SchedulingGated', 18],
  ['NoGpuFree', 18],
  ['ScaledToZero', 3],
])('an upload to a validator with the reason %s says so, and gives up after %i minutes', async (reason, minutes) => {
  const status = {
    conditions: ['Ready', 'PodReady'].map((type) => ({ type, status: 'False', reason, message: 'Why.' })),
  };
  const items = [{ metadata: { name: 'flock-0' }, spec: { network: 'default' }, status }];
  const options = {
    network: 'default',
    connection: { client: { list: async () => ({ items }), serverTime: (at: number) => at } },
  };
  let now = 0;
  const wait = async (ms: number): Promise<void> => {
    now += ms;
  };
  const notes: string[] = [];
  const io = {
    now: () => now,
    note: (line: string) => void notes.push(line),
    wait,
    signal: new AbortController().signal,
  };
  const sending = sendUpload({ source: { file: 'loans.csv' } } as PackedUpload, options as unknown as SendOptions, io);
  await expect(sending).rejects.toThrow('No validator of network default runs');
  expect(Math.round(now / 60_000)).toBe(minutes);
  expect(notes).toEqual([`Still waiting. ${reason}: flock-0: Why.`]);
});
