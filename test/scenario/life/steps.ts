/** What happens to a Model after its first day. Each step returns when the cluster has noticed it. */
import { deepEqual, ok } from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { PersistentVolumeClaim } from '../../../src/lib/kube/index.ts';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { eventually } from '../cluster.ts';
import { servedAnswer, withoutFailedRequests } from './checks.ts';
import { type Life, VOLUME_BYTES } from './life.ts';
import { exportedAgain } from './table.ts';

/** Waits until all validators are endpoints, and the pod with this uid is none. */
export async function fleetIsUp(life: Life, replaced?: string): Promise<void> {
  await eventually('all validators to be up', 120, async () => {
    const { items } = await life.home.client.list(ValidatorNode, { namespace: 'default' });
    const pods = (await life.endpoints()).filter(({ metadata }) => metadata.uid !== replaced);
    return pods.length === life.written.replicas && items.length === pods.length;
  });
}

const newExport = (life: Life): Promise<void> =>
  withoutFailedRequests(life, async () => {
    const before = await life.until('the digest of the data', ({ observedData }) => observedData?.contentDigest);
    await life.act(() => life.apply({ rows: exportedAgain(life.written.rows, life.random) }));
    await life.until('the new data', ({ observedData }) => (observedData?.contentDigest ?? before) !== before);
  });

const editedSpec = (life: Life): Promise<void> =>
  withoutFailedRequests(life, async () => {
    const batchSize = life.oneOf([16, 24, 32, 48].filter((size) => size !== life.written.batchSize));
    await life.act(
      () => life.apply({ batchSize, learningRate: life.oneOf(['0.03', '0.05']) }),
      () => life.ready(),
    );
  });

async function scaling(life: Life): Promise<void> {
  const replicas = life.oneOf([1, 2, 3].filter((count) => count !== life.written.replicas));
  await life.act(
    () => life.apply({ replicas }),
    () => fleetIsUp(life),
  );
}

async function restart(life: Life): Promise<void> {
  const { name, uid } = life.oneOf(await life.endpoints()).metadata;
  await life.act(() => life.deletePod(name, life.oneOf([0, 30])));
  await fleetIsUp(life, uid);
}

/** @param origin serves the home folder */
async function pullAndRestore(life: Life, origin: string): Promise<void> {
  const { home, written } = life;
  if (life.state !== 'awake')
    await life.done('pull', written.name, '--out', join(home.folder, `at-rest-${life.rests}`));
  const { folder, saved } = await eventually('a pull of the version that has answered', 120, async () => {
    const folder = join(home.folder, `pulled-${randomBytes(4).toString('hex')}`);
    const { version, answer } = await servedAnswer(life);
    await home.done('pull', written.name, '--version', version.cid, '--out', folder);
    return { folder, saved: answer };
  });
  const sha256 = createHash('sha256')
    .update(await readFile(join(folder, 'manifest.cbor')))
    .digest('hex');
  const from = { url: `${origin}/${basename(folder)}/manifest.cbor`, sha256 };

  // At this rate, the Model cannot hide a wrong start by learning everything again.
  await life.apply({ name: basename(folder), from, learningRate: '0.000000001' });
  await life.ready();
  for (const { predictions, classes } of await life.ask(life.unseen)) {
    deepEqual(classes, saved.classes);
    const apart = Math.max(...predictions.map((row, at) => Math.abs(row[0]! - saved.predictions[at]![0]!)));
    ok(apart < 0.01, `a restored probability differs by ${apart}`);
  }
  await editedSpec(life);
}

async function fullVolume(life: Life): Promise<void> {
  const { home } = life;
  const { name } = life.oneOf(await life.endpoints()).metadata;
  const claim = await home.find(PersistentVolumeClaim, `${name}-data`);
  const [folder] = globSync(`${home.folder}/cache/*/pods/claims/${claim!.metadata.uid}/validator`);
  const filler = join(folder!, 'filler');
  const isFull = async (): Promise<boolean> =>
    (await home.find(ValidatorNode, name))!.status!.conditions!.some(({ reason }) => reason === 'VolumeFull');
  await withoutFailedRequests(life, async () => {
    await life.act(() => writeFile(filler, Buffer.alloc(VOLUME_BYTES, 1)));
    await eventually(`${name} to report VolumeFull`, 120, isFull);
    await rm(filler);
    await eventually(`${name} to have room again`, 120, async () => !(await isFull()));
  });
}

export const STEPS = { newExport, editedSpec, scaling, restart, pullAndRestore, fullVolume } as const;
