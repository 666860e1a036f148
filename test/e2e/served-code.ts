import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, onTestFinished, test } from 'vitest';
import { LABELS } from '../../src/api/index.ts';
import { type Asked, answersDuring, scriptOf } from '../code/served-script.ts';
import { Cluster, command } from './cluster.ts';

export const servedCode = (): void => {
  test('no request to a script fails while its pods are replaced, and its code is held back, changed and rolled back', async () => {
    const cluster = new Cluster(inject('kubeconfig'));
    const folder = await mkdtemp(join(tmpdir(), 'served-code-'));
    onTestFinished(async () => {
      await cluster.kubectl('delete', 'mdl/mine', 'vf/trainers', '--ignore-not-found', '--cascade=foreground');
      await rm(folder, { recursive: true });
    });
    const murmur = (...words: readonly string[]): Promise<string> =>
      command(process.execPath, ['dist/cli/main.js', ...words, '--kubeconfig', cluster.kubeconfig]);
    const train = async (text: string): Promise<string> => {
      await writeFile(join(folder, 'train.py'), text);
      return murmur('train', join(folder, 'train.py'), '--name', 'mine', '--config', 'unit=$(HOME)');
    };
    const ask = (instances: readonly number[]): Promise<Asked> =>
      cluster.post('services/mine-serving:http', '/v1/models/mine:predict', { instances }).then(
        (text) => ({ status: 200, ...JSON.parse(text) }),
        (error: Error) => ({ status: 500, error: error.message }),
      );

    const underLoad = (act: () => Promise<unknown>): Promise<readonly string[]> => answersDuring(ask, act, 2);

    await train(scriptOf(1));
    expect((await ask([4])).predictions).toEqual([{ mark: 1, scaled: 1, unit: '$(HOME)' }]);
    expect(await underLoad(() => cluster.kubectl('delete', 'pods', '-l', LABELS.servingFor))).toEqual(['1 0.25']);
    const worse = () => expect(train(scriptOf(2, 3))).rejects.toThrow('Version 5 still answers');
    expect(await underLoad(worse)).toEqual(['1 0.25']);
    const changed = await underLoad(() => train(scriptOf(3)));
    const others = changed.filter((one) => !/^[13] 0/.test(one));
    expect([changed[0], changed.at(-1), others]).toEqual(['1 0.25', '3 0.0625', []]);
    expect(await underLoad(() => murmur('rollback', 'mine'))).toEqual(['3 0.0625', '1 0.25']);
  });
};
