import { expect, it } from 'vitest';
import {
  arithmeticOf,
  bodyDigest,
  encodeAccusation,
  type Receipt,
  signReceipt,
} from '../../../../src/network/audit/index.ts';
import { parseIdentity } from '../../../../src/network/membership/index.ts';
import { digits, eventually, Flock, NETWORK } from '../flock.ts';

it('a forged answer is proven after its version was replaced, and the checker was restarted', async () => {
  await using flock = await Flock.make();
  const [honest, forger] = [await flock.hatch('flock-0'), await flock.hatch('flock-1')];
  // With `latest`, no version is kept as the best.
  const model = digits({
    learning: { waitMilliseconds: 100, audit: {} },
    versions: { everyAge: 100, minimumVoters: 1, keep: 1 },
    serving: { version: 'latest' },
  });
  await flock.charter([honest.member], [model]);
  await flock.start(honest);
  const certifiedAfter = (age: number) =>
    eventually(`a version after age ${age}`, 90, async () => {
      const certified = (await flock.status('flock-0')).models[0]?.certified;
      return certified?.age > age ? certified : undefined;
    });
  const { cid: version, age } = await certifiedAfter(0);
  await certifiedAfter(age + 200);
  await flock.stop('flock-0');
  await flock.charter([honest.member, forger.member], [model]);
  const { url } = (await flock.start(honest)).running;
  await eventually('the second charter', 30, async () => (await flock.status('flock-0')).charterSeq === 2 || undefined);

  const { peerId: validator, stakeKey } = forger.member;
  const input = new TextEncoder().encode(JSON.stringify({ instances: [new Array(64).fill(1)] }));
  const forged: Receipt = {
    ...{ v: 1, network: NETWORK, model: model.uid, version, arithmetic: arithmeticOf(1), validator, stakeKey },
    ...{ verb: 'predict', input: bodyDigest(input), output: bodyDigest('') },
  };
  const receipt = signReceipt(forged, parseIdentity(forger.identity));
  const accusation = Buffer.from(encodeAccusation({ v: 1, reason: 'ForgedAnswer', receipt, input })).toString('base64');
  const answer = await fetch(`${url}/v1/evidence`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ accusation }),
  });
  expect(await answer.json()).toMatchObject({ finding: 'proven' });
});
