import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import type { Pod as PodObject } from '../../../src/lib/kube/index.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { fleet, has, node, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

const CANARY = { canary: { count: 1, minutes: 10 } };

async function murmur(...words: readonly string[]) {
  const io = fakeIo({ env: { KUBECONFIG: stage.api.kubeconfig, HOME: '/nowhere' } });
  const code = await run(['upgrade', ...words, '-n', stage.namespace], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

const imageOf = (pod: PodObject | undefined): string => pod?.spec?.containers[0]?.image ?? '';

/** Images of the fleet's running pods. */
const images = async (): Promise<readonly string[]> => {
  const { items } = await stage.client.list(Pod, { namespace: stage.namespace });
  const pods = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return pods.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1)).map(imageOf);
};

const untilImages = (...wanted: readonly string[]): Promise<unknown> =>
  stage.until(`the pods run ${wanted}`, async () => String(await images()) === String(wanted));

describe('an upgrade', () => {
  it('begins with a canary, and is steered by `murmur upgrade`', async () => {
    await stage.apply(fleet('flock', 3, { image: 'murmuration:one' }, CANARY));
    await untilSettled(stage, 'flock', 3);
    await stage.apply(fleet('flock', 3, { image: 'murmuration:two' }, CANARY));
    await untilImages('murmuration:one', 'murmuration:one', 'murmuration:two');
    await stage.until('the canary is ready', async () => {
      return (await stage.get(ValidatorFleet, 'flock'))?.status?.upgrade?.healthySince !== undefined;
    });
    const { out } = await murmur('status', 'flock');
    expect(out).toMatch(/^FLEET .*\nflock +Canary +.* ago +1\/3 +2 +murmuration:two\n/);
    expect(out).toContain('The others follow when 1 have run for 10 minutes without a regression.');

    expect(await murmur('resume')).toMatchObject({ code: 0, err: '' });
    await untilImages('murmuration:two', 'murmuration:two', 'murmuration:two');
    await untilSettled(stage, 'flock', 3);

    expect((await murmur('undo', 'flock')).out).toContain('returns to revision 1, with image murmuration:one.');
    await untilImages('murmuration:one', 'murmuration:one', 'murmuration:one');
    await untilSettled(stage, 'flock', 3);

    expect(await murmur('pause', 'flock')).toMatchObject({ code: 0, err: '' });
    await stage.apply(fleet('flock', 3, { image: 'murmuration:three' }));
    await stage.until('the fleet says that it is paused', async () => {
      const found = await stage.get(ValidatorFleet, 'flock');
      return found !== undefined && has(found, 'Converged', 'False', 'Paused');
    });
    expect(await images()).not.toContain('murmuration:three');
  });

  it('of the default image reaches validators without a fleet one after the other, and their own changes at once', async () => {
    const names = ['ann', 'ben', 'cat', 'dan'];
    for (const name of names) await stage.apply(node(name));
    const areReady = async (): Promise<boolean> => {
      const nodes = await Promise.all(names.map((name) => stage.get(ValidatorNode, name)));
      return nodes.every((one) => one !== undefined && has(one, 'Ready', 'True'));
    };
    await stage.until('all are ready', areReady);
    // The first one to be replaced cannot start, so the others have to stay.
    stage.kubelet.fate = (pod) => (imageOf(pod) === 'murmuration:two' ? 'cannot-pull' : 'runs');
    await stage.restart({ image: 'murmuration:two' });
    const waiting = await stage.until('the others wait, and say so', async () => {
      const { items } = await stage.client.list(ValidatorNode, { namespace: stage.namespace });
      const found = items.filter(({ status }) =>
        status?.conditions?.some(({ type, message }) => type === 'Ready' && message.includes('default image later')),
      );
      return found.length === 3 ? found : undefined;
    });
    await stage.until('the first one has the new image', async () => (await images()).includes('murmuration:two'));
    expect((await images()).filter((image) => image === 'murmuration:two')).toHaveLength(1);

    const [first] = waiting;
    await stage.apply(node(first!.metadata.name, { image: 'murmuration:own' }));
    await stage.until('the changed one runs its own image', async () => (await images()).includes('murmuration:own'));

    stage.kubelet.fate = () => 'runs';
    await stage.restart({ image: 'murmuration:three' });
    await stage.until('all others have the next image', async () => {
      return (await images()).filter((image) => image === 'murmuration:three').length === 3 && (await areReady());
    });
  });

  it('to a broken default image is undone by the operator, and tried again with the next one', async () => {
    const strategy = { ...CANARY, onRegression: 'Rollback' };
    await stage.apply(fleet('flock', 3, {}, strategy));
    await untilSettled(stage, 'flock', 3);
    stage.kubelet.fate = (pod) => (imageOf(pod) === 'murmuration:broken' ? 'cannot-pull' : 'runs');
    await stage.restart({ image: 'murmuration:broken' });
    const undone = await stage.until(
      'the operator has undone it',
      async () => {
        const found = await stage.get(ValidatorFleet, 'flock');
        return found !== undefined && has(found, 'Ready', 'False', 'UpgradeRolledBack') ? found : undefined;
      },
      90_000,
    );
    expect(undone.status?.upgrade?.regression?.reason).toBe('PodsCrash');
    expect(await images()).toEqual(['murmuration:test', 'murmuration:test', 'murmuration:test']);
    expect(undone.spec.template.spec.image).toBeUndefined();
    await stage.restart({ image: 'murmuration:fixed' });
    await untilImages('murmuration:test', 'murmuration:test', 'murmuration:fixed');
  });
});
