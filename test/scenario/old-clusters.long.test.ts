/** This checkout starts the recorded folders of embedded clusters, whose releases no test runs any more. */
import { expect, onTestFinished, test } from 'vitest';
import { releaseVersion } from '../../src/client/folders.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { ValidatorNode } from '../../src/operator/kinds.ts';
import { restore } from '../unit/releases/archives.ts';
import { condition, eventually, Home } from './cluster.ts';
import { lossSteps } from './losses.ts';

interface Facts {
  readonly peerId: string;
  readonly stakeKey: string;
  /** `served` is absent for a Model that trains without an end. */
  readonly models: readonly { name: string; uid: string; age: number; served?: string }[];
}

test.each(['0.2.0', '0.3.0', '0.4.0', '0.5.0'] as const)(
  'a cluster of %s keeps its keys, its weights and its served versions',
  async (release) => {
    const home = await Home.make();
    onTestFinished(() => home.remove());
    const { peerId, stakeKey, models } = restore<Facts>(`cluster-${release}`, home.folder);
    await home.done('up', '--cluster', 'embedded', '--no-manifest');

    const status = await eventually('the validator to load its Models', 180, async () => {
      const pod = await home.find(Pod, 'flock-0');
      const shown = await home.status('flock-0');
      const isNew = pod?.spec?.containers[0]?.image?.includes(`:${releaseVersion()}-`);
      return isNew && shown.models.filter(({ startedFrom }) => startedFrom).length === models.length && shown;
    });
    expect(status.peerId).toBe(peerId);
    expect((await home.find(ValidatorNode, 'flock-0'))?.status?.stake?.publicKey).toBe(stakeKey);
    for (const { name, uid, age, served } of models) {
      expect(status.models.find((one) => one.name === name)?.startedAtAge).toBeGreaterThanOrEqual(age);
      const isReady = (model: object) => condition(model, 'Ready').status === 'True';
      expect((await lossSteps(() => home).modelWhere(name, 'to be ready', isReady)).metadata.uid).toBe(uid);
      const pulled = await home.done('pull', name, '--out', `${home.folder}/${name}`, '-o', 'json');
      if (served !== undefined) expect(pulled.out).toContain(served);
    }
    expect((await home.done('predict', 'digits', '--file', 'samples/seven.json')).out).toMatch(/\b7\b/);
  },
);
