import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { LostSteps } from '../../../../src/validator/privacy/lost-steps.ts';

it('counts the steps that each earlier process had left or has missed, once', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lost-steps-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  /** Its last charter has leased the steps 50 to 75 to the holder b. */
  const process = async (holder: string, seen: number, ...lefts: readonly number[]) => {
    const steps = new LostSteps(folder, realDisk);
    const leases = [{ holder: 'b', from: 50, to: 75 }];
    for (const left of lefts) await steps.save([{ uid: 'u', own: { holder, left, seen }, leases }]);
    return steps.of('u');
  };
  expect([await process('a', 25, 25, 7), await process('b', 50, 25, 5)]).toEqual([0, 7]);
  expect([await process('c', 75, 0, 0), await process('d', 75, 0)]).toEqual([37, 37]);
});
