import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { CHEATS } from '../../../bench/audits/roles.ts';
import { createLearner } from '../../../src/ml/learning/index.ts';
import { auditedSpec, tableOf } from '../../fault/audits/machine.ts';

const MAIN = join(import.meta.dirname, '../../../bench/audits/main.ts');

// The simulation has a seed. A short run of real processes would depend on the luck of its first draws.
it('skipping updates does not pay on average, and liars take little credit after an hour', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, '--only', 'odds', '--runs', '30']);
  const afterAnHour = (name: string): number =>
    Number(new RegExp(`^\\| ${name} +\\|.* (\\S+) \\|$`, 'm').exec(stdout)?.[1]);
  expect(afterAnHour('skips 50 %')).toBeLessThan(0.2);
  expect(afterAnHour('honest, 3 enemies')).toBeGreaterThan(0.9);
});

it.each(Object.entries(CHEATS))('the cheater %s starts, and claims an update', async (_name, role) => {
  const create = role.assume({ honest: [], friends: [] }).createLearner ?? createLearner;
  const learner = create({
    model: { uid: 'uid-1', name: 'rows', spec: auditedSpec(), probeSeed: 7 },
    data: tableOf(1),
    partition: { index: 0, of: 2 },
    audit: { validator: 'a', run: 5 },
    log: () => undefined,
  });
  onTestFinished(() => learner.close());
  await learner.ready();
  await learner.update();
  expect(await learner.takeClaims()).toHaveLength(1);
});
