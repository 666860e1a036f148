/** The last release has stored a cluster in the cache, with a private Model that has spent its budget, and a fleet with its old default. */
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { patient } from '../time-limits.ts';
import { hasHistory, unpack } from '../unit/releases/sources.ts';
import { Home } from './cluster.ts';
import { lossSteps, object } from './losses.ts';

const SPEC = {
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
  learning: { privacy: { epsilon: '3', steps: 100 } },
  versions: { everyAge: 50 },
};
const FLEET = object('ValidatorFleet', 'tern', { replicas: 1, template: { spec: { data: { configMap: 'rows' } } } });

test.runIf(hasHistory())(
  'it leaves the cache whole, and gets the protections',
  { timeout: patient(900_000) },
  async () => {
    const { folder } = await Home.make();
    const usualFolders = { MURMURATION_CACHE: undefined as never };
    const home = new Home(folder, undefined, usualFolders);
    onTestFinished(() => home.remove());
    const previous = new Home(folder, join(await unpack(join(folder, 'release')), 'cli/main.ts'), usualFolders);
    const { shell, hasReason, modelWhere } = lossSteps(() => previous);
    await previous.done('up', '--cluster', 'embedded', '--no-manifest');
    await shell(`kubectl create configmap rows --from-file=data.csv=${resolve('data/digits.csv.gz')}`);
    await writeFile(join(folder, 'all.json'), object('Model', 'mail', SPEC) + FLEET);
    await shell('kubectl apply -f all.json');
    const { status } = await modelWhere('mail', 'to end', (model) => model.status?.version?.age === 100);
    const cache = join(folder, '.cache', 'murmuration');
    expect(existsSync(join(cache, 'embedded-murmuration'))).toBe(true);

    await home.done('up', '--no-manifest');
    await rm(cache, { recursive: true });
    await home.done('up', '--no-manifest');
    await modelWhere('mail', 'to be in the ledger', (model) => model.status?.privacy?.spentByRows);
    await shell(`kubectl wait configmap murmuration-privacy-ledger --for=jsonpath='{.data}' --timeout=2m`);

    await shell('kubectl delete vf tern --cascade=foreground');
    await hasReason('mail', 'Ready', 'ScaledToZero');
    await previous.apply(FLEET);
    await hasReason('mail', 'Ready', 'Reconciled');
    await shell(`murmur pull mail --version ${status?.version?.cid}`);
    await shell('kubectl delete mdl mail');
    await previous.apply(object('Model', 'again', SPEC));
    await hasReason('again', 'Ready', 'PrivacyBudgetExceeded');
  },
);
