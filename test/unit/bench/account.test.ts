import { expect, test } from 'vitest';
import { accountOfSamples, accountTable, SAMPLES_PER_SECOND } from '../../../bench/code-speed/sizes/account.ts';

const sample = (process: string, ...stack: readonly string[]): readonly string[] => [
  process,
  ...stack.map((name) => `\t ffff81c4aeae ${name} (/lib/some.so)`),
  '',
];

test('a sample counts once, for its process and for the first kind that fits', async () => {
  const samples = [
    sample('MainThread    41 ', 'sha256_block_data_order_shaext'),
    sample('training    41 ', 'memcpy_orig', 'tcp_sendmsg', 'vfs_write'),
    sample('python3    52 ', '__memmove_avx_unaligned_erms', 'sha256_update'),
    sample('npm ci    53 ', 'inflate'),
    sample('swapper     0 ', 'pv_native_safe_halt'),
  ];
  const table = accountTable(await accountOfSamples(samples.flat(), [41]), 1000 / SAMPLES_PER_SECOND);
  const rows = table.split('\n').map((line) => line.split('|').flatMap((cell) => cell.trim() || []));
  expect(rows.filter((row) => row.includes('1'))).toEqual([
    ['sockets', '1', '0', '0'],
    ['hashes', '1', '0', '0'],
    ['copies', '0', '1', '0'],
    ['the rest', '0', '0', '1'],
    ['cores that wait', '0', '0', '1'],
    ['all', '2', '1', '2'],
  ]);
});
