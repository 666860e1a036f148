/** Runs the commands of docs/guides/joint-code.md. Each owner has its own home and folder, and no cluster at first. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { copyFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { numpyPython } from '../../code/python.ts';
import { spiralsAccuracy } from '../../code/spirals.ts';
import { eventually, freePort, Home } from '../cluster.ts';

const guide = readFileSync('docs/guides/joint-code.md', 'utf8');
const SAMPLE = 'samples/code/numpy';
const AGREEMENT = 'spirals-agreement.json';

async function owner(name: string, port: number, python: string) {
  const home = await Home.make();
  const ended = new AbortController();
  onTestFinished(async () => {
    ended.abort();
    await home.remove();
  });
  await cp(SAMPLE, join(home.folder, SAMPLE), { recursive: true });
  const left = [
    ...(guide.replaceAll('30401', String(port)).match(new RegExp(`(?<=^${name}\\$ murmur ).*`, 'gm')) ?? []),
  ];
  const options = { cwd: home.folder, env: { ...home.env, VIRTUAL_ENV: join(python, '../..') }, signal: ended.signal };
  const run = (line: string) =>
    promisify(execFile)(process.execPath, [resolve('src/cli/main.ts'), ...line.split(' ')], options);
  const path = (file: string): string => join(home.folder, file);
  return {
    left,
    run,
    path,
    async next(...more: readonly string[]) {
      const [command, file] = left.shift()!.split(' > ');
      const printed = await run([command, ...more].join(' '));
      if (file !== undefined) await writeFile(path(file), printed.stdout);
      return printed;
    },
  };
}

test('two owners train with their own copies of a script, and pull the same weights', async () => {
  const [port, python] = await Promise.all([freePort(32_000), numpyPython()]);
  const [north, south] = [await owner('north', port, python), await owner('south', port, python)];

  await north.next();
  const invitation = 'spirals-invitation.json';
  await copyFile(north.path(invitation), south.path(invitation));
  expect(await readFile(south.path(invitation), 'utf8')).not.toMatch(/train\.py|python|runtime/);
  const script = south.path(`${SAMPLE}/train.py`);
  const sample = await readFile(script, 'utf8');
  await writeFile(script, sample.replace('HIDDEN = 32', 'HIDDEN = 16'));
  await expect(south.run(`${south.left[0]} --yes`)).rejects.toThrow('"hidden.bias" is [16] in the code, but [32]');
  await writeFile(script, `${sample}\n(murmuration.outputs() / "note.txt").write_text("only " + "for south")\n`);
  const accepted = await south.next('--yes');
  expect(accepted.stderr).toContain('nothing until you give it your own copy of the code');

  await copyFile(south.path(AGREEMENT), north.path(AGREEMENT));
  const trained = await Promise.all([north.next('--yes'), south.next()]);
  for (const { stderr } of trained) expect(stderr).toMatch(/round 15\/15 .*certified by 2 of 2/);
  expect(trained[1].stdout).toContain(String(/The common result is version \d+, CID \w+/.exec(trained[0].stdout)));

  await Promise.all([north.next('--out', 'pulled'), south.next('--out', 'pulled')]);
  for (const { path } of [north, south]) expect(spiralsAccuracy(python, path('pulled'))).toBeGreaterThan(0.9);
  const holdsNote = (folder: string) =>
    promisify(execFile)('grep', ['-rqs', 'only for south', folder]).then(Boolean, () => false);
  expect([await holdsNote(south.path('pulled/outputs')), await holdsNote(north.path('.'))]).toEqual([true, false]);
  const { stdout } = await south.run(`network verify ${AGREEMENT} pulled -o json`);
  expect(JSON.parse(stdout).signedBy).toHaveLength(2);
  await expect(south.run(`train ${SAMPLE}/train.py --name spirals --rounds 20`)).rejects.toThrow('have agreed on');

  await north.next();
  expect(parse(await readFile(north.path('spirals.yaml'), 'utf8')).spec).toMatchObject(
    parse(/```yaml\n(.*?)```/s.exec(guide)![1]!).spec,
  );
  await north.next();
  await eventually('south to get the successor', 60, () => south.run(south.left[0]!).then(Boolean, () => false));
  south.left.shift();
  await eventually('the successor', 90, async () => /\b20\b/.test((await south.run('status')).stdout));
  expect((await south.next()).stderr).toContain('round 20/20');

  const fresh = await Promise.all([north.next(), south.next()]);
  for (const { stderr } of fresh) expect(stderr).toMatch(/spirals-2 gets your code.*round 5\/5 .*certified by 2 of 2/s);
  expect([...north.left, ...south.left]).toEqual([]);
});
