/** Runs the commands of docs/tutorials/two-owners.md. Each owner has its own home and folder, and no cluster at first. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { copyFile, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, freePort, Home } from './cluster.ts';

const tutorial = readFileSync('docs/tutorials/two-owners.md', 'utf8');
const AGREEMENT = 'outcome-agreement.json';

async function owner(name: string, port: number) {
  const home = await Home.make();
  const ended = new AbortController();
  onTestFinished(async () => {
    ended.abort();
    await home.remove();
  });
  await symlink(resolve('samples'), join(home.folder, 'samples'));
  const left = [
    ...(tutorial.replaceAll('30401', String(port)).match(new RegExp(`(?<=^${name}\\$ murmur ).*`, 'gm')) ?? []),
  ];
  expect(left).toHaveLength(3);
  const options = { cwd: home.folder, env: home.env, signal: ended.signal };
  const run = (line: string) =>
    promisify(execFile)(process.execPath, [resolve('src/cli/main.ts'), ...line.split(' ')], options);
  return {
    run,
    next: (...more: readonly string[]) => run([left.shift(), ...more].join(' ')),
    path: (file: string) => join(home.folder, file),
  };
}

test('two owners get from a file each to predictions of a joint model, with three commands each', async () => {
  const port = await freePort(32_000);
  const [north, south] = [await owner('north', port), await owner('south', port)];

  const invited = await north.next();
  await copyFile(north.path('outcome-invitation.json'), south.path('outcome-invitation.json'));
  const accepted = await south.next('--yes');
  await copyFile(south.path(AGREEMENT), north.path(AGREEMENT));
  const [first, second] = await Promise.all([north.next('--yes'), south.next()]);

  for (const { stderr } of [invited, accepted, first]) expect(stderr).toContain('categories daily, former, never');
  for (const { stdout } of [first, second]) expect(stdout).toContain('certified model outcome. On your test rows');
  const result = String(/The common result is version \d+, CID \w+/.exec(first.stdout));
  expect(second.stdout).toContain(result);
  expect((await south.run('network status')).stdout).toMatch(
    new RegExp(`${result}\nIt has .*\nMEMBER.*\n(north|south) +\\d+ of`),
  );

  const labels = readFileSync('samples/own-data/ward-c.csv', 'utf8').match(/home|admitted/g) ?? [];
  for (const { stdout } of await Promise.all([north.next(), south.next()])) {
    const answers = stdout.match(/(?<=^\d+ +)(home|admitted)/gm) ?? [];
    expect(answers.filter((answer, row) => answer === labels[row]).length / labels.length, stdout).toBeGreaterThan(
      0.75,
    );
  }

  await eventually('south to see the best version of north', 60, async () => {
    const [own, seen] = await Promise.all(
      [north, south].map(async ({ run }) => /^north .*(accuracy .*)$/m.exec((await run('network status')).stdout)?.[1]),
    );
    expect(seen).toBe(own);
    const [, accuracy, version] = /^accuracy ([\d.]+).*, AUC .*, version (\d+) on \d+ rows$/.exec(String(seen)) ?? [];
    expect((await north.run('versions outcome')).stdout).toMatch(
      new RegExp(`^${version} +served, best.* ${accuracy} `, 'm'),
    );
    return true;
  });

  await south.run('pull outcome --out pulled');
  const { stdout } = await south.run(`network verify ${AGREEMENT} pulled -o json`);
  expect(JSON.parse(stdout).signedBy).toHaveLength(2);

  const updatesOf = ({ stderr }: typeof second) =>
    Number(/improves after (.+) updates/.exec(stderr)?.[1]?.replaceAll(/\D/g, ''));
  const again = await south.run(`network train ${AGREEMENT} samples/own-data/ward-c.csv`);
  expect(updatesOf(again), 'with a new export').toBeGreaterThan(updatesOf(second) + 1000);
});
