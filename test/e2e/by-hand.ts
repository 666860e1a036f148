import { readFile } from 'node:fs/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { command } from './cluster.ts';

/** Replaces the cluster name in the page. */
const NAME = 'murmuration-by-hand';

export const byHand = (): void => {
  describe('the commands in docs/reference/cluster.md', () => {
    afterAll(() => command('tools/cluster.sh', ['delete', NAME]));

    test('work as written', async () => {
      const page = await readFile(new URL('../../docs/reference/cluster.md', import.meta.url), 'utf8');
      const lines = page.split('\n').flatMap((line) => /^\$ (tools\/.*)$/.exec(line)?.[1] ?? []);
      expect(lines.length).toBeGreaterThan(3);
      for (const line of lines) await command('bash', ['-ec', line.replace(/\btry\b/, NAME)]);
    });
  });
};
