import { expect, it } from 'vitest';
import { creditOf, type Tally } from '../../../../src/network/audit/index.ts';
import { patient } from '../../../time-limits.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { noTraining } from './cheats.ts';

const model = digits({ learning: { waitMilliseconds: 100, audit: {} } });

it('honest validators get credit and no evidence, and one that does not train is convicted', {
  timeout: patient(90_000),
}, async () => {
  await using flock = await Flock.make();
  const worlds = { a: {}, b: {}, lazy: { createLearner: noTraining } };
  const birds = await Promise.all(Object.keys(worlds).map((name) => flock.hatch(name)));
  await flock.charter(
    birds.map(({ member }) => member),
    [model],
  );
  await Promise.all(Object.values(worlds).map((world, at) => flock.start(birds[at]!, world)));

  const tally = async (auditor: string, name: string): Promise<Tally> => {
    const audits: (Tally & { validator: string })[] = (await flock.status(auditor)).models[0]?.audits ?? [];
    return audits.find(({ validator }) => validator === name) ?? { claimed: 0, audited: 0, failed: 0 };
  };
  const credit = async (name: string, auditors: readonly string[]) =>
    creditOf(await Promise.all(auditors.map(async (auditor) => ({ ...(await tally(auditor, name)), weight: 1 }))));
  const convicted = async (auditor: string): Promise<string[]> => {
    const metrics = await (await fetch(`${flock.birds.get(auditor)?.running.url}/metrics`)).text();
    const lines = metrics.matchAll(/^murmuration_peer_reputation_ratio\{peer="(\w+)",part="interactions"\} 0$/gm);
    return [...lines].map(([, name]) => name!);
  };

  for (const [name, other] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const work = await eventually(`credit for ${name}`, 60, async () => {
      const seen = await credit(name, [other, 'lazy']);
      return seen.credited >= 200 ? seen : undefined;
    });
    expect(work.failed).toBe(0);
    await eventually(`${name} to convict`, 60, async () => (await convicted(name)).includes('lazy') || undefined);
  }
  expect([await convicted('a'), await convicted('b')]).toEqual([['lazy'], ['lazy']]);
});
