import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const MAIN = join(import.meta.dirname, '../../../bench/audits/main.ts');

// The simulation has a seed. A short run of real processes would depend on the luck of its first draws.
it('skipping updates does not pay on average, and liars take little credit after an hour', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, '--only', 'odds', '--runs', '30']);
  const afterAnHour = (name: string): number =>
    Number(new RegExp(`^\\| ${name} +\\|.* (\\S+) \\|$`, 'm').exec(stdout)?.[1]);
  expect(afterAnHour('skips 50 %')).toBeLessThan(0.2);
  expect(afterAnHour('honest, 3 enemies')).toBeGreaterThan(0.9);
});
