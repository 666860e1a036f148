import { expect, test, vi } from 'vitest';
import { startValidator } from '../../../../src/validator/index.ts';
import { realWorld } from '../../../../src/validator/world.ts';
import { digits, eventually, Flock } from '../flock.ts';

const model = digits({ versions: { everyAge: 50, minimumVoters: 1, keep: 100 } });

const withoutSigner =
  (trains: boolean): typeof startValidator =>
  (options) =>
    startValidator({ ...options, signer: `${options.signer}.missing` }, { trains, votes: false });

test('a validator without a trainer fetches a certified version, and serves it alone', async () => {
  await using flock = await Flock.make();
  const [voter, server] = [await flock.hatch('voter'), await flock.hatch('server')];
  await flock.charter([voter.member], [model]);
  await flock.start(voter);
  const first = await eventually('a version', 60, async () => (await flock.status('voter')).models[0]?.certified);
  const certified = { version: first.cid, age: first.age };
  const placement = { model: model.uid, index: 0, of: 1, holders: [voter.member.peerId, server.member.peerId] };
  await flock.charter([voter.member, server.member], [{ ...model, certified }], [placement]);
  const createLearner = vi.fn(realWorld.createLearner);
  const { running } = await flock.start(server, { createLearner }, withoutSigner(false));
  const wholeVersion = async (): Promise<{ readonly age: number } | undefined> =>
    (await flock.status('server')).held.find(({ have, chunks }: Record<string, number>) => have === chunks);
  const { age } = await eventually('a whole version on the server', 60, wholeVersion);
  // Nobody is left to forward to. A newer version may have arrived only in part, so the request names this one.
  await flock.stop('voter');
  const answer = await eventually('an answer', 30, async () => {
    const reply = await fetch(`${running.url}/v1/models/digits/versions/${age}:predict`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ instances: [new Array(64).fill(0)] }),
    });
    return reply.ok ? ((await reply.json()) as { predictions: number[][] }) : undefined;
  });
  expect(answer.predictions[0]).toHaveLength(10);
  expect(createLearner).not.toHaveBeenCalled();
});

test('a validator without a signer trains, and neither judges nor signs a version', async () => {
  await using flock = await Flock.make();
  const worker = await flock.hatch('worker');
  await flock.charter([worker.member], [model]);
  const { running } = await flock.start(worker, {}, withoutSigner(true));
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
