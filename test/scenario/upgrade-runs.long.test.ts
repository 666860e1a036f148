/** Clusters of the last release with own code in the middle of its run, and with a history of versions on a sleeping fleet. */
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LOCAL_RUNTIME } from '../../src/cli/train/code/runtime.ts';
import { releaseVersion } from '../../src/client/folders.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { hasHistory, PREVIOUS, unpack } from '../unit/releases/sources.ts';
import { condition, eventually, Home } from './cluster.ts';
import { loansCsv, lossSteps, object } from './losses.ts';

const namespace = 'default';
const VALIDATORS = ['tern-0', 'tern-1'];

/** Creates a fleet with the last release. `steps` are an upgrade, a rollback and another upgrade. */
async function previousCluster(spec: object = {}) {
  const current = await Home.make();
  onTestFinished(() => current.remove());
  const home = new Home(current.folder, join(await unpack(PREVIOUS, join(current.folder, 'release')), 'cli/main.ts'));
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: VALIDATORS.length, template: { spec } }));
  const up = ['up', '--cluster', 'embedded', '--manifest', manifest];
  await home.done(...up);
  onTestFinished(() => home.client.close());
  const upgrade = { murmur: current, release: releaseVersion() };
  const rolledOut = (release: string) =>
    eventually(`the validators to run ${release}`, 180, async () =>
      (await Promise.all(VALIDATORS.map((name) => home.find(Pod, name)))).every(
        (pod) => pod?.spec?.containers[0]?.image?.includes(`:${release}-`) && condition(pod, 'Ready').status === 'True',
      ),
    );
  const steps = [upgrade, { murmur: home, release: PREVIOUS }, upgrade];
  return { home, current, up, steps, rolledOut, ...lossSteps(() => home) };
}

/** The weight counts the rounds, and so shows one that is lost or applied twice. A round waits until the test allows it. */
const COUNTING = `
import pathlib, sys, time
import numpy as np
import murmuration

def train(weights, round):
    while round > int(pathlib.Path(sys.argv[1]).read_text() or 0):
        time.sleep(0.2)
    return {"count": weights["count"] + 1}

murmuration.serve({"count": np.zeros(1)}, train, lambda weights: 1 / (1 + float(weights["count"][0])), rounds=28)
`;
const PRINT_COUNT = 'import sys, safetensors.numpy; print(safetensors.numpy.load_file(sys.argv[1])["count"][0])';

test.runIf(hasHistory())(`code of ${PREVIOUS} trains each round once through upgrades and a rollback`, async () => {
  const python = await numpyPython();
  const { home, current, up, steps, rolledOut, modelWhere, hasReason } = await previousCluster({
    runtimes: [LOCAL_RUNTIME],
  });
  const [script, allowed] = [join(home.folder, 'counting/train.py'), join(home.folder, 'allowed')];
  await mkdir(join(script, '..'));
  await writeFile(script, COUNTING);
  // Versions come every five rounds, so each change of the release finds rounds that are not certified.
  let rounds = 0;
  const trainSevenMore = async (): Promise<void> => {
    rounds += 7;
    await writeFile(allowed, String(rounds));
    await modelWhere(
      'counting',
      `to finish round ${rounds}`,
      ({ status }) => status?.code?.round === rounds && status.version!.age > rounds - 5,
    );
  };
  await writeFile(allowed, '7');
  // The command gives up waiting for the eighth round, and the Model stays.
  const { err } = await home.murmur(
    'train',
    script,
    '--python',
    python,
    '--network',
    'default',
    '--timeout',
    '60s',
    '--',
    allowed,
  );
  expect(await home.find(Model, 'counting'), err).toBeDefined();
  await trainSevenMore();

  for (const { murmur, release } of steps) {
    await murmur.done(...up);
    await rolledOut(release);
    await trainSevenMore();
  }
  await hasReason('counting', 'Learning', 'RoundsCompleted');
  await current.done('pull', 'counting', '--out', join(home.folder, 'pulled'));
  const count = execFileSync(python, ['-c', PRINT_COUNT, join(home.folder, 'pulled/model.safetensors')]);
  expect(Number(count)).toBeCloseTo(28, 1);
});

test.runIf(hasHistory())(
  `a sleeping fleet of ${PREVIOUS} keeps its keys and its history through upgrades and a rollback`,
  async () => {
    const { home, current, up, steps, rolledOut, modelWhere, atRest } = await previousCluster();
    const file = join(home.folder, 'loans.csv');
    const versions: string[] = [];
    for (const lines of [500, 600]) {
      await writeFile(file, loansCsv().split('\n', lines).join('\n'));
      await home.done('train', file, '--label', 'outcome', '--network', 'default', '--yes');
      versions.push((await atRest('loans')).status!.servedVersion!.cid);
    }
    expect(new Set(versions).size).toBe(2);

    let pulls = 0;
    const lastingState = async (murmur: Home) => {
      const weights: Buffer[] = [];
      for (const version of versions) {
        const out = join(home.folder, `pulled-${pulls++}`);
        await murmur.done('pull', 'loans', '--version', version, '--out', out);
        weights.push(await readFile(join(out, 'group1-shard1of1.bin')));
      }
      const { spec, status } = await atRest('loans');
      const nodes = await Promise.all(VALIDATORS.map((name) => home.find(ValidatorNode, name)));
      const keys = nodes.map((node) => node!.status!.stake!.publicKey);
      return {
        weights,
        spec,
        keys,
        served: status!.servedVersion!.cid,
        history: status!.versions!.filter(({ roles }) => roles?.includes('earlier')).map(({ cid }) => cid),
      };
    };
    const asleep = () =>
      eventually('the fleet to sleep', 240, async () => {
        if ((await home.client.list(Pod, { namespace })).items.length === 0) return true;
        throw new Error(JSON.stringify((await home.find(ValidatorFleet, 'tern'))?.status));
      });
    await home.client.patch(Model, { namespace, name: 'loans' }, { spec: { serving: { scaleToZero: {} } } });
    const lasting = await lastingState(home);
    expect(lasting.history).toContain(versions[0]);
    // A fleet stays awake while an upgrade is watched, which takes ten minutes by default.
    const updateStrategy = { canary: { count: VALIDATORS.length, minutes: 1 } };
    await home.client.patch(
      ValidatorFleet,
      { namespace, name: 'tern' },
      { spec: { sleep: { afterSeconds: 30 }, updateStrategy } },
    );

    for (const { murmur, release } of steps) {
      await asleep();
      await murmur.done(...up);
      // The first pull wakes the fleet, if the change of the release has not.
      const [state] = await Promise.all([lastingState(murmur), rolledOut(release)]);
      expect(state, `with ${release}`).toEqual(lasting);
    }
    await current.done('rollback', 'loans');
    await modelWhere(
      'loans',
      'to serve the earlier version',
      ({ status }) => status?.servedVersion?.cid === versions[0],
    );
  },
);
