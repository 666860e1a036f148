import { chmod, copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { endlessManifest } from '../endless-manifest.ts';
import { Cluster, command, condition, eventually } from './cluster.ts';

const HONEST = ['flock-0', 'flock-1', 'flock-2'];
/** The expected result of each attack: a low reputation if its models are worse than the honest ones on the shared rows. */
const ATTACKS = {
  'sign-flip': 'a bad name',
  noise: 'a bad name',
  ipm: 'a bad name',
  'label-roll': 'nothing',
  alie: 'nothing',
  replay: 'nothing',
  copy: 'nothing',
  'free-rider': 'nothing',
} as const;
/** One attack is tested. MURMURATION_ATTACKS selects others: `all`, or a comma-separated list. */
const wanted = process.env.MURMURATION_ATTACKS ?? 'sign-flip';
const attacks = Object.entries(ATTACKS).filter(([name]) => wanted === 'all' || wanted.split(',').includes(name));

/** Builds an image that adds the attacks in liar.mjs to the operator's image. */
async function liarsImage(): Promise<string> {
  const image = (await command('tools/image.sh', ['tag'])).trim();
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-liar-'));
  try {
    const program = join(folder, 'liar.mjs');
    await copyFile(new URL('liar.mjs', import.meta.url), program);
    await chmod(program, 0o444);
    await writeFile(
      join(folder, 'Dockerfile'),
      `FROM ${image}\nCOPY liar.mjs /liar.mjs\nENV NODE_OPTIONS="--import /liar.mjs"\n`,
    );
    const tag = image.replace(':', '-liar:');
    await command('docker', ['build', '--quiet', '--tag', tag, folder]);
    await command('tools/image.sh', ['load', tag, process.env.MURMURATION_E2E_CLUSTER!]);
    return tag;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The fleet in manifests/ with three validators, and an attacker. */
async function manifest(image: string, name: string): Promise<string> {
  const text = await endlessManifest();
  const [model = '', fleet = ''] = text.split('\n---\n');
  const liar = { network: 'default', image, resources: { requests: { cpu: '50m' } }, storage: { size: '128Mi' } };
  return [
    model,
    fleet.replace('replicas: 4', 'replicas: 3'),
    JSON.stringify({
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'ValidatorNode',
      metadata: { name },
      spec: liar,
    }),
  ].join('\n---\n');
}

export const byzantine = (): void => {
  let image: Promise<string> | undefined;
  describe.each(attacks)('one of four is an attacker: %s', (attack, comesTo) => {
    const liar = `liar-${attack}`;
    const cluster = new Cluster(inject('kubeconfig'), `byzantine-${attack}`);
    const reputation = async (node: string): Promise<number> =>
      Number((await cluster.get('vn', node))?.status?.reputation?.score ?? Number.NaN);

    beforeAll(async () => {
      await cluster.ensureNamespace();
      image ??= liarsImage();
      await cluster.apply(await manifest(await image, liar));
    });
    afterAll(() => cluster.kubectl('delete', 'namespace', cluster.namespace, '--wait=false'));

    test.runIf(comesTo === 'a bad name')('loses reputation, below 0.2', async () => {
      await eventually('the liar to be known', 240, async () => (await reputation(liar)) < 0.2);
      for (const node of HONEST) expect(await reputation(node)).toBeGreaterThan(0.3);
    });

    test('does not prevent the others from learning and certifying versions', async () => {
      for (const node of HONEST) {
        await eventually(`${node} to be at 0.95`, 240, async () => {
          const [model] = (await cluster.status(node)).models;
          return (model?.accuracy ?? 0) >= 0.95;
        });
      }
      const model = await eventually('the model to be Converged', 60, async () => {
        const seen = await cluster.get('mdl', 'digits');
        return condition(seen, 'Converged').status === 'True' && seen;
      });
      expect(Number(model.status.accuracy)).toBeGreaterThanOrEqual(0.945);
      const [bad, ...good] = await Promise.all([liar, ...HONEST].map(reputation));
      console.info(`${attack}: accuracy ${model.status.accuracy}, reputation ${bad}, of the honest ${good.join(' ')}`);
    });
  });
};
