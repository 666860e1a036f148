import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { Pod } from '../../../src/lib/kube/index.ts';
import { DIGITS } from '../../unit/ml/learning/fleet.ts';
import { eventually, freePort, Home } from '../cluster.ts';
import { lossSteps, object } from '../losses.ts';

const STEPS = 400;
const SPEC = {
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
  learning: {
    ...{ commonRounds: {}, waitMilliseconds: 300, localSteps: 10 },
    privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' },
  },
};

test('network train ends with one private version, although an owner loses steps in a restart', async () => {
  const homes = await Promise.all([Home.make(), Home.make()]);
  onTestFinished(async () => void (await Promise.all(homes.map((home) => home.remove()))));
  const [north, south] = homes;
  const path = (file: string): string => join(north.folder, file);
  /** `@name` stands for a file that the owners would send each other. */
  const run = (home: Home, line: string) =>
    home.done(...line.split(' ').map((word) => word.replace(/^@(.*)/, path('$1'))));
  await writeFile(
    path('flock.yaml'),
    object('ValidatorFleet', 'flock', { replicas: 1, template: { spec: { network: 'study' } } }),
  );
  await writeFile(path('model.yaml'), object('Model', 'digits', SPEC));
  await writeFile(path('rows.csv'), gunzipSync(DIGITS));
  await Promise.all(homes.map((home) => run(home, 'up --cluster embedded --manifest @flock.yaml')));
  const exposed = `--expose NodePort --address flock-0=127.0.0.1:${await freePort(32_300)}`;
  await run(north, `network init study --owner north --out @north.json ${exposed}`);
  await run(south, 'network init study --owner south --out @south.json');
  await run(north, 'network propose @north.json @south.json --model @model.yaml --out @study.json');
  for (const home of homes) await run(home, 'network sign @study.json --yes');

  const restart = async (): Promise<void> => {
    await lossSteps(() => south).modelWhere('digits', 'to train', ({ status }) => status?.commonRounds?.round);
    await south.client.delete(Pod, { namespace: 'default', name: 'flock-0' });
  };
  const train = async (home: Home) =>
    JSON.parse((await run(home, 'network train @study.json @rows.csv --yes --timeout 90s -o json')).out);
  const [ofNorth, ofSouth] = await Promise.all([train(north), train(south), restart()]);
  expect(ofNorth.version.cid).toMatch(/^bafy/);
  expect(ofSouth.version).toEqual(ofNorth.version);
  for (const home of homes) {
    const { status } = await lossSteps(() => home).hasReason('digits', 'Learning', 'PrivacyBudgetSpent');
    expect(status).toMatchObject({ privacy: { spentSteps: STEPS }, commonRounds: { final: true } });
    const [full, shorter] = status!.commonRounds!.members;
    expect(shorter!.rounds).toBeLessThan(full!.rounds);
  }
  await lossSteps(() => south).modelWhere('digits', 'to show its lost steps', (one) => one.status?.privacy?.lostSteps);
  await run(north, 'network report --out @report.html');
  const { measured } = JSON.parse(await readFile(path('report.json'), 'utf8'));
  expect(measured.models[0].privacy).toEqual({
    spentEpsilon: expect.closeTo(8, 1),
    spentByRows: expect.closeTo(8, 1),
    spentSteps: STEPS,
  });
  await run(south, 'network verify @report.html');

  // Nobody else has a copy once south is gone. North's objects are pruned, and applied again.
  await south.done('cluster', '--stop');
  const { shell, modelWhere } = lossSteps(() => north);
  const key = () => shell(`kubectl get vn flock-0 -o jsonpath='{.status.stake.publicKey}'`);
  const before = await key();
  await shell(`kubectl get net,vf -o yaml | grep -vE '^ +(uid|resourceVersion):' > pruned.yaml`);
  await shell('kubectl delete net,mdl --all');
  await eventually('the seat to drop the model', 60, async () => (await north.status('flock-0')).models.length === 0);
  await shell('kubectl delete vf --all --cascade=foreground && kubectl apply -f pruned.yaml');
  const { status } = await modelWhere('digits', 'to be served', (one) => one.status?.servedVersion);
  expect([await key(), status?.privacy?.spentSteps]).toEqual([before, STEPS]);
  await run(north, `pull digits --version ${ofNorth.version.cid} --out @again`);
});
