import { expect, it } from 'vitest';
import { fill, version } from '../fixtures.ts';
import { SimNet, unitsOf } from './simulation.ts';

it('peers exchange the versions of 65 jobs without taking that for misbehaviour', async () => {
  const net = new SimNet();
  const blamed: string[] = [];
  const options = { onMisbehaviour: (peer: string) => void blamed.push(peer) };
  const [seed, other] = [await net.peer('seed', options), await net.peer('other', options)];
  for (let at = 0; at < 65 * 4; at++) {
    const built = version(1, at);
    await fill(seed.store, built);
    for (const { holdings } of [seed, other]) holdings.follow(built.cid, built.manifest);
    await net.time.until(other.swarm.download(built.cid, { units: unitsOf(built), sources: () => ['seed'] }));
  }
  expect(blamed).toEqual([]);
});
