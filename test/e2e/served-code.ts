import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, onTestFinished, test } from 'vitest';
import { LABELS } from '../../src/api/index.ts';
import { type Asked, answersDuring, scriptOf } from '../code/served-script.ts';
import { Cluster, command } from './cluster.ts';

export const servedCode = (): void => {
  test('a script answers through its Service, also while its pods are replaced and other code takes over', async () => {
    const cluster = new Cluster(inject('kubeconfig'));
    const folder = await mkdtemp(join(tmpdir(), 'served-code-'));
    onTestFinished(async () => {
      await cluster.kubectl('delete', 'mdl/mine', 'vf/trainers', '--ignore-not-found', '--cascade=foreground');
      await rm(folder, { recursive: true });
    });
    const train = async (mark: number): Promise<void> => {
      await writeFile(join(folder, 'train.py'), scriptOf(mark));
      const words = ['train', join(folder, 'train.py'), '--name', 'mine', '--config', 'unit=$(HOME)'];
      await command(process.execPath, ['dist/cli/main.js', ...words, '--kubeconfig', cluster.kubeconfig]);
    };
    const ask = (instances: readonly number[]): Promise<Asked> =>
      cluster.post('services/mine-serving:http', '/v1/models/mine:predict', { instances }).then(
        (text) => ({ status: 200, ...JSON.parse(text) }),
        (error: Error) => ({ status: 500, error: error.message }),
      );

    await train(1);
    expect((await ask([4])).predictions).toEqual([{ mark: 1, scaled: 1, unit: '$(HOME)' }]);
    const replace = () => cluster.kubectl('delete', 'pods', '-l', LABELS.servingFor);
    expect(await answersDuring(ask, replace, 1)).toEqual(['1 0.25']);
    const changed = await answersDuring(ask, () => train(2), 1);
    expect([changed[0], changed.at(-1), changed.filter((one) => !/^[12] 0/.test(one))]).toEqual([
      '1 0.25',
      '2 0.0625',
      [],
    ]);
  });
};
