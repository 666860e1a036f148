/**
 * Writes recorded/VERSION/stored for the release that this checkout is. It fills a cluster as the test of the upgrade does, and keeps its
 * Models, and their folders on one volume. It also signs an agreement on the code of one of them.
 * Run it once for each release, in the project's folder: node test/unit/releases/record-stored.ts
 */
import { globSync } from 'node:fs';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { releaseVersion } from '../../../src/client/folders.ts';
import { agreedSpecOf, encodeAgreements } from '../../../src/network/joint/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { numpyPython } from '../../code/python.ts';
import { Home } from '../../scenario/cluster.ts';
import * as stored from '../../scenario/upgrade/stored-models.ts';
import { a, b, first, signed } from '../network/joint/owners.ts';

/** Their checkpoints would make up most of the files, and have no other format. */
const LARGE = ['listed', 'orders'];

const folder = join(import.meta.dirname, 'recorded', releaseVersion(), 'stored');
// It fails if the release has been recorded already.
await mkdir(folder);
const [home, python] = [await Home.make(), await numpyPython()];
try {
  await stored.createFleet(home);
  await stored.storeWrittenModels(home);
  await stored.storeCode(home, python);
  await stored.storeRolledBackModel(home);

  const { items } = await home.client.list(Model, { namespace: 'default' });
  const lines = items.map((model) => `${JSON.stringify(model)}\n`).join('');
  await writeFile(join(folder, 'models.jsonl'), lines.replaceAll(python, 'python3').replaceAll(home.folder, '/data'));
  const [volume] = globSync(join(home.folder, 'cache/*/pods/claims/*/validator'));
  for (const { name, uid } of items.map(({ metadata }) => metadata))
    if (!LARGE.includes(name))
      await cp(join(volume!, 'models', uid), join(folder, 'models', name), { recursive: true });

  const counting = items.find(({ metadata }) => metadata.name === 'counting')!.spec;
  const { spec } = agreedSpecOf({
    ...counting,
    code: { ...counting.code, rounds: stored.ROUNDS, tensors: { shapes: { count: [1] } } },
  });
  const agreement = { ...first(a, b), models: [{ uid: 'uid-1', name: 'counting', spec }] };
  await writeFile(join(folder, 'agreement.json'), encodeAgreements([await signed(agreement, a, b)]));
} finally {
  await home.remove();
}
