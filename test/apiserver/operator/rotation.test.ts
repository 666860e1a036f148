import { afterEach, beforeEach, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { StakeKeyReservation, ValidatorNode } from '../../../src/operator/kinds.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { fleet, has, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

/** Runs `murmur key ...` and expects that it succeeds. */
async function key(...words: readonly string[]): Promise<void> {
  const io = fakeIo({ env: { KUBECONFIG: stage.api.kubeconfig } });
  expect(await run(['key', ...words, '-n', stage.namespace], io), io.written.err()).toBe(0);
}

const keyOf = async (name: string): Promise<string | undefined> =>
  (await stage.get(ValidatorNode, name))?.status?.stake?.publicKey;

/** Waits until the validator runs with another key than this one. */
const runsWithout = (name: string, old: string | undefined) =>
  stage.until(`${name} runs with another key`, async () => {
    const node = await stage.get(ValidatorNode, name);
    const pod = await stage.get(Pod, name);
    const now = node?.status?.stake?.publicKey;
    const signsWith = pod?.metadata.annotations?.['murmuration.dev/stake-key'];
    return now !== old && signsWith === now && node !== undefined && has(node, 'Ready', 'True');
  });

const reservedKeys = async (): Promise<readonly string[]> =>
  (await stage.client.list(StakeKeyReservation)).items
    .filter(({ spec }) => spec.nodeRef.namespace === stage.namespace)
    .map(({ spec }) => spec.publicKey);

it('`murmur key rotate` gives one validator of a fleet a new key, and releases the old one after its pod has stopped', async () => {
  await stage.apply(fleet('flock', 2));
  await untilSettled(stage, 'flock', 2);
  const [before, other] = [await keyOf('flock-0'), await keyOf('flock-1')];
  await key('rotate', 'flock-0');
  await runsWithout('flock-0', before);
  expect(await keyOf('flock-1')).toBe(other);
  await stage.until('the old key is released', async () => !(await reservedKeys()).includes(before ?? ''), 60_000);
  expect(await reservedKeys()).toHaveLength(2);
});

it('`murmur key revoke` stops the use of a key for ever', async () => {
  await stage.apply(fleet('flock', 1));
  await untilSettled(stage, 'flock', 1);
  const before = await keyOf('flock-0');
  await key('revoke', 'flock-0');
  await runsWithout('flock-0', before);
  expect(await reservedKeys()).toContain(before);
});

it('`murmur key rotate --key identity` gives a validator a new peer id', async () => {
  await stage.apply(fleet('flock', 1));
  await untilSettled(stage, 'flock', 1);
  const before = (await stage.get(ValidatorNode, 'flock-0'))?.status?.peerId;
  await key('rotate', 'flock-0', '--key', 'identity');
  await stage.until('flock-0 runs with another identity', async () => {
    const node = await stage.get(ValidatorNode, 'flock-0');
    const { annotations = {} } = (await stage.get(Pod, 'flock-0'))?.metadata ?? {};
    const now = node?.status?.peerId;
    return (
      now !== before &&
      annotations['murmuration.dev/peer-id'] === now &&
      node !== undefined &&
      has(node, 'Ready', 'True')
    );
  });
});
