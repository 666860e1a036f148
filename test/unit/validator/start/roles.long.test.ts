import { expect, test, vi } from 'vitest';
import { cidOf } from '../../../../src/network/membership/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import { realWorld } from '../../../../src/validator/world.ts';
import { digits, eventually, Flock } from '../flock.ts';

const model = digits({ versions: { everyAge: 50, minimumVoters: 1, keep: 100 } });

const withoutSigner: typeof startValidator = (options) =>
  startValidator({ ...options, signer: `${options.signer}.missing` }, { trains: true, votes: false });
const asServer: typeof startValidator = (options) =>
  startValidator({ ...options, signer: `${options.signer}.missing`, role: 'server' });

test('the selected validator trains and certifies alone, and a server answers for all, also when they are gone', async () => {
  await using flock = await Flock.make();
  const [trainer, idle, server] = [
    await flock.hatch('trainer'),
    await flock.hatch('idle'),
    await flock.hatch('server'),
  ];
  const selecting = digits({
    versions: { everyAge: 50, keep: 100 },
    learning: { waitMilliseconds: 50, validatorSelector: { pool: 'train' } },
    serving: { version: 'best', validatorSelector: { pool: 'web' } },
  });
  const serving = { ...server.member, role: 'server', stakeKey: '', weight: 0, labels: { pool: 'web' } } as const;
  const placement = { model: selecting.uid, index: 0, of: 1, holders: [trainer.member.peerId] };
  await flock.charter(
    [{ ...trainer.member, labels: { pool: 'train' } }, idle.member, serving],
    [selecting],
    [placement],
  );
  const createLearner = vi.fn(realWorld.createLearner);
  await Promise.all([
    flock.start(trainer),
    flock.start(idle, { createLearner }),
    flock.start(server, { createLearner }, asServer),
  ]);
  const predict = (name: string) =>
    eventually(`an answer of ${name}`, 60, async () => {
      const reply = await fetch(`${flock.birds.get(name)?.running.url}/v1/models/digits:predict`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ instances: [new Array(64).fill(0)] }),
      });
      return reply.ok ? ((await reply.json()) as { predictions: number[][] }).predictions[0] : undefined;
    });

  await eventually('a whole version on the server before any request', 60, async () =>
    (await flock.status('server')).held.find(({ have, chunks }: Record<string, number>) => have === chunks),
  );
  for (const name of ['trainer', 'idle']) {
    expect(await predict(name)).toHaveLength(10);
    expect((await flock.status(name)).models[0].serves).toBeUndefined();
  }
  expect((await flock.status('trainer')).models[0].partition).toMatchObject({ index: 0, of: 1 });
  await Promise.all([flock.stop('trainer'), flock.stop('idle')]);
  expect(await predict('server')).toHaveLength(10);
  expect(createLearner).not.toHaveBeenCalled();

  // The validators have taken their newest version with them.
  const late = await flock.hatch('late');
  const { name, peerId, addresses } = late.member;
  const certified = { version: String(await cidOf(new Uint8Array())), age: 1_000_000 };
  const members = [{ ...trainer.member, labels: { pool: 'train' } }, serving, { ...serving, name, peerId, addresses }];
  await flock.charter(members, [{ ...selecting, certified }]);
  await flock.start(late, {}, asServer);
  await eventually(
    'a new server to serve what the first holds',
    60,
    async () => (await flock.status(name)).models[0]?.serves,
  );
});

test('a validator without a signer trains, and neither judges nor signs a version', async () => {
  await using flock = await Flock.make();
  const worker = await flock.hatch('worker');
  await flock.charter([worker.member], [model]);
  const { running } = await flock.start(worker, {}, withoutSigner);
  const status = await eventually('a good model that has passed several heights', 60, async () => {
    const seen = await flock.status('worker');
    return seen.models[0]?.accuracy > 0.8 && seen.models[0].age > 200 ? seen : undefined;
  });
  expect(status).toMatchObject({ problems: [], held: [] });
  const metrics = await (await fetch(`${running.url}/metrics`)).text();
  expect(metrics.match(/^murmuration_(signatures|votes)_total.*/gm)).toEqual([
    'murmuration_signatures_total{outcome="signed"} 0',
  ]);
});
