/** Two owners without common rounds, of which one has weights in pounds and other names for its categories. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { seeded } from '../../src/lib/base/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { condition, freePort, Home } from './cluster.ts';

function patients(seed: number, unit: number, sexes: readonly string[]): string {
  const random = seeded(seed);
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const rows = Array.from({ length: 600 }, () => {
    const [age, weight, sex] = [normal(), normal(), Math.round(random())];
    const isIll = random() < 1 / (1 + Math.exp(1.2 - age - 3 * weight - 2.4 * sex));
    return [Math.round(58 + 12 * age), (unit * (78 + 15 * weight)).toFixed(1), sexes[sex], isIll ? 'yes' : 'no'];
  });
  return ['age,weight,sex,ill', ...rows].join('\n');
}

async function owner(rows: string) {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  await home.done('up', '--no-manifest');
  const file = join(home.folder, 'rows.csv');
  await writeFile(file, rows);
  return { home, file, network: (line: string) => home.done('network', ...line.split(' ')) };
}

test('both owners are told who rejects whose versions, and not to wait longer', async () => {
  const north = await owner(patients(1, 1, ['female', 'male']));
  const south = await owner(patients(2, 2.2046, ['F', 'M']));
  const [invitation, agreement] = [
    join(north.home.folder, 'invitation.json'),
    join(north.home.folder, 'agreement.json'),
  ];
  const address = `127.0.0.1:${await freePort(32_200)}`;
  await north.network(
    `invite ${north.file} --label ill --name risk --owner north --address ${address} --out ${invitation} --no-common-rounds`,
  );
  await south.network(`accept ${invitation} ${south.file} --owner south --yes --out ${agreement}`);
  await north.network(`sign ${agreement} --yes`);

  const ends = await Promise.all(
    [north, south].map(({ home, file }) => home.murmur('network', 'train', agreement, file, '--yes')),
  );

  for (const { code, err } of ends) {
    expect(err).toMatch(/risk gets no new version\..*north has rejected \d+ versions? of south.*commonRounds/s);
    expect(err).toMatch(/south has rejected \d+ versions? of north/);
    expect(err).not.toContain('--timeout');
    expect(code).toBe(1);
  }
  for (const { home } of [north, south])
    expect(condition(await home.find(Model, 'risk'), 'Cooperating').reason).toBe('VersionsRejected');
});
