import { expect, onTestFinished, test } from 'vitest';
import { backupFolderOf } from '../../../../src/api/index.ts';
import { CAN_RUN_SEAWEEDFS, startSeaweedFs } from '../../ml/downloads/seaweedfs.ts';
import { Flock } from '../flock.ts';
import { modelOf, start, url } from './granted-validator.ts';

test.runIf(CAN_RUN_SEAWEEDFS)('a new fleet starts from the backup of a lost one, and goes on writing it', async () => {
  const s3 = await startSeaweedFs();
  onTestFinished(() => s3.stop());
  {
    await using lost = await Flock.make();
    const seen = await start(lost, s3, [modelOf('first', {})]);
    await seen('first', ({ backup }) => backup?.state === 'saved');
  }

  await using flock = await Flock.make();
  const seen = await start(flock, s3, [modelOf('fresh', {}), modelOf('stray', { backup: { url: 's3://lake/data' } })]);
  const { backup } = await seen('fresh', (model) => model.backup);
  expect(backup.state).toBe('taken');
  expect((await seen('stray', (model) => model.backup)).backup.message).toContain('write: true');

  const from = { url: `${url}/${backupFolderOf(backup)}/manifest.cbor`, sha256: backup.sha256 };
  // At this rate, a Model knows only what it has started with.
  const learning = { waitMilliseconds: 20, optimizer: { learningRate: '0.000001' } };
  await flock.charter(
    [flock.birds.get('flock-0')!.member],
    [modelOf('restored', { architecture: { from }, learning })],
  );
  const restored = await seen(
    'restored',
    (model) => model.accuracy && model.backup?.state === 'saved' && model.backup.sha256 !== from.sha256,
  );
  expect(restored.accuracy).toBeGreaterThan(0.8);
});
