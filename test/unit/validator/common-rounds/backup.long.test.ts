import { expect, onTestFinished, test } from 'vitest';
import { backupFolderOf } from '../../../../src/api/index.ts';
import { CAN_RUN_SEAWEEDFS, startSeaweedFs } from '../../ml/downloads/seaweedfs.ts';
import { modelOf, start, url } from '../backup/granted-validator.ts';
import { Flock } from '../flock.ts';
import { BRIEFLY, type Shown } from './members.ts';

const withRate = (learningRate: string) => ({ learning: { ...BRIEFLY, optimizer: { learningRate } } });
const isFinal = ({ commonRounds, best }: Shown) => commonRounds?.final && best?.metrics;

test.runIf(CAN_RUN_SEAWEEDFS)(
  'restored weights stay the best if training spoils them, or if they are pinned',
  async () => {
    const s3 = await startSeaweedFs();
    onTestFinished(() => s3.stop());
    await using lost = await Flock.make();
    const seenFirst = await start(lost, s3, [modelOf('first', withRate('0.0001'))]);
    const { backup, best } = await seenFirst('first', (one) => isFinal(one) && one.backup?.age === one.best.age);
    await lost.stop('flock-0');

    const from = { url: `${url}/${backupFolderOf(backup)}/manifest.cbor`, sha256: backup.sha256 };
    const restored = (name: string, rate: string, version = 'best') =>
      modelOf(name, {
        architecture: { from },
        ...withRate(rate),
        serving: { version },
        backup: { url: `${url}-${name}` },
      });
    await using flock = await Flock.make();
    const models = [restored('improved', '0.1'), restored('spoiled', '10'), restored('pinned', '0.1', best.cid)];
    const seen = await start(flock, s3, models);
    const lossOf = async (name: string) => (await seen(name, isFinal)).best.metrics.loss;
    expect(await lossOf('improved')).toBeLessThan(best.metrics.loss / 2);
    expect(await lossOf('spoiled')).toBeLessThanOrEqual(best.metrics.loss);
    expect(await lossOf('pinned')).toBe(best.metrics.loss);
  },
);
