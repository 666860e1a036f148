import { describe, expect, it } from 'vitest';
import { withValue } from '../../../../src/api/index.ts';
import { checkAgreedFlags } from '../../../../src/cli/train/code/agreed.ts';
import { obstacleOf } from '../../../../src/operator/code/obstacles.ts';
import { awaitedOwnersCondition } from '../../../../src/operator/code/other-owners.ts';
import type { RecentReport } from '../../../../src/operator/model/world.ts';
import { AGREED } from '../../network/joint/code/agreed-code.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { codeModel, created, UPLOAD, withRuntime, worldOf } from './objects.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

describe('the Model of an agreement', () => {
  const worldWith = (local: object) =>
    worldOf({
      model: { ...codeModel(), spec: withLocalFields(AGREED, local) },
      trainers: [withRuntime({ allowCode: true })],
    });

  it('gets no pod until its owner names a runtime, as its condition says', () => {
    const world = worldWith({});
    expect(created(world)).toEqual([]);
    const { reason, message = '' } = obstacleOf(world, world.trainers[0]!, undefined) ?? {};
    expect(reason).toBe('RuntimeRefused');
    expect(message).toContain('murmur train PATH --name loans');
    const patch = JSON.parse(/kubectl patch .* -p '(.*)'/.exec(message)![1]!);
    expect(created(worldWith(patch.spec))).toHaveLength(1);
  });

  it('names the owners that its rounds wait for', () => {
    const reports = [{ report: { awaitedOwners: ['south'] } }] as unknown as RecentReport[];
    expect(awaitedOwnersCondition(reports)?.message).toContain('wait for south');
  });
});

describe('code.imageDigest', () => {
  it('has advice that starts a pod, and does not name murmur train, which refuses it', () => {
    const agreed = withValue(AGREED, 'code.imageDigest', DIGEST);
    const worldWith = (local: object) =>
      worldOf({
        model: { ...codeModel(), spec: withLocalFields(agreed, local) },
        trainers: [withRuntime({ image: `trainer@${DIGEST}` })],
      });
    const world = worldWith({});
    const { message = '' } = obstacleOf(world, world.trainers[0]!, undefined) ?? {};
    expect(message).not.toContain('murmur train');
    expect(created(worldWith(JSON.parse(/kubectl patch .* -p '(.*)'/.exec(message)![1]!).spec))).toHaveLength(1);
    expect(() => checkAgreedFlags(world.model, {})).toThrow('only the image');
  });

  it.each([
    ['the image of the runtime', `trainer@${DIGEST}`, {}, 1],
    ['the image of the Model', 'trainer:1', { image: `mine@${DIGEST}` }, 1],
    ['no other image', 'trainer:1', {}, 0],
    ['no upload', `trainer@${DIGEST}`, { upload: UPLOAD }, 0],
  ])('admits %s', (_, image, code, pods) => {
    const model = codeModel({ imageDigest: DIGEST, ...code });
    expect(created(worldOf({ model, trainers: [withRuntime({ image, allowCode: true })] }))).toHaveLength(pods);
  });
});
