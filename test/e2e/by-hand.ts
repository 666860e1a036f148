import { readFile } from 'node:fs/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { FULL } from '../full-form.ts';
import { command } from './cluster.ts';

/**
 * Replaces the cluster name in the page. The short form uses the cluster of the other tests, which the same commands have created and
 * loaded. It deletes that cluster, so it has to run last.
 */
const NAME = FULL || process.env.KEEP === '1' ? 'murmuration-by-hand' : process.env.MURMURATION_E2E_CLUSTER!;
/** tools/test-cluster.sh runs this at its end, unless it has found the daemon running. */
const STOP_DAEMON = 'tools/docker.sh stop';

export const byHand = (): void => {
  describe('the commands in docs/reference/cluster.md', () => {
    afterAll(() => command('tools/cluster.sh', ['delete', NAME]));

    test('work as written', async () => {
      const page = await readFile(new URL('../../docs/reference/cluster.md', import.meta.url), 'utf8');
      const lines = page.split('\n').flatMap((line) => /^\$ (tools\/.*)$/.exec(line)?.[1] ?? []);
      expect(lines.length).toBeGreaterThan(3);
      for (const line of lines.filter((one) => FULL || !one.startsWith(STOP_DAEMON)))
        await command('bash', ['-ec', line.replace(/\btry\b/, NAME)]);
    });
  });
};
