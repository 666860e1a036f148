import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { missing } from '../../missing-program.ts';

const run = promisify(execFile);

/** The path of actionlint, or the reason why it is missing. */
const found = await run('tools/actionlint.sh', { timeout: 600_000 }).then(
  ({ stdout }) => ({ path: stdout.trim() }),
  (cause: Error) => ({ why: missing(cause.message) }),
);
if ('why' in found) it.skip(`the workflows (no actionlint: ${found.why})`);

it.runIf('path' in found)('the workflows pass actionlint', async () => {
  // Only its own checks, so that the result does not depend on what else is installed.
  const said = await run('path' in found ? found.path : '', ['-shellcheck=', '-pyflakes=']).then(
    ({ stdout }) => stdout,
    (error: { stdout: string }) => error.stdout,
  );
  expect(said).toBe('');
});
