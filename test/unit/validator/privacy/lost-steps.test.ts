import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { LostSteps } from '../../../../src/validator/privacy/lost-steps.ts';

it('counts the steps that each earlier process had left, once', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lost-steps-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const process = async (...left: readonly number[]) => {
    const steps = new LostSteps(folder, realDisk);
    for (const one of left) await steps.save(new Map([['u', one]]));
    return steps.of('u');
  };
  expect([await process(0, 25, 7), await process(0, 25, 5), await process(0), await process(0)]).toEqual([
    0, 7, 12, 12,
  ]);
});
