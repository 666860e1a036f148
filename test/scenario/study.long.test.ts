/** Runs `make joint`, which has the first commands of docs/tutorials/study.md, and then the others on its clusters. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort, Home } from './cluster.ts';

const run = promisify(execFile);
const OWNERS = ['north', 'south', 'west'] as const;

let home: Home;
let port: number;

const inCache = (name: string): string => join(home.folder, 'cache', name);
const make = (target: string) => run('make', [target, `JOINT_PORTS=${port}`], { env: home.env });

/** The commands of the steps with these numbers, such as `north$ murmur network report`. */
function commandsOf(steps: RegExp): readonly string[] {
  const sections = readFileSync('docs/tutorials/study.md', 'utf8').replaceAll('30401', String(port)).split(/^## /m);
  const lines = sections.filter((text) => steps.test(text)).flatMap((text) => text.match(/^\w+\$ murmur .*$/gm) ?? []);
  expect(lines).not.toEqual([]);
  return lines;
}

function runLine(line: string) {
  const [prompt = '', , ...words] = line.split(' ');
  const env = { ...home.env, KUBECONFIG: inCache(`kubeconfig-joint-${prompt.slice(0, -1)}`) };
  return run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: inCache('joint'), env });
}

const resultIn = (text: string): string | undefined => /The common result is version \d+, CID \w+/.exec(text)?.[0];
const updatesIn = (text: string): number =>
  Number(/improves after (.+) updates/.exec(text)?.[1]?.replaceAll(/\D/g, ''));

beforeAll(async () => {
  home = await Home.make();
  port = await freePort(31_800);
});
afterAll(async () => {
  await make('down');
  const left = OWNERS.filter((owner) => existsSync(inCache(`embedded-joint-${owner}`)));
  await home.remove();
  expect(left).toEqual([]);
});

test('three hospitals with differing files go from an invitation to a report, and to further experiments', async () => {
  const { stdout, stderr } = await make('joint');
  for (const line of commandsOf(/^[1-4]\./)) expect(stderr).toContain(line);
  const advised = commandsOf(/^2\./).flatMap((line) => line.match(/--(map|factor|unknown) \S+/g) ?? []);
  const warnings = stderr.match(/! In your file.*/g)?.join('\n');
  for (const flag of advised) expect(warnings).toContain(flag);
  const logs = OWNERS.map((owner) => readFileSync(inCache(`joint/${owner}.log`), 'utf8'));
  const result = String(resultIn(stdout));
  for (const log of logs.slice(1)) expect(log).toContain(result);
  expect(logs.slice(1).join()).not.toContain('! In your file');
  expect(resultIn((await make('joint')).stdout), 'a second run').toBe(result);
  await runLine('west$ murmur network verify risk-report.html');

  const [predict = ''] = commandsOf(/^5\./);
  const labels = readFileSync('samples/study/south.csv', 'utf8').match(/(yes|no)$/gm) ?? [];
  const answers = (await runLine(predict)).stdout.match(/(?<=^\d+ +)(yes|no)/gm) ?? [];
  expect(answers.filter((answer, row) => answer === labels[row]).length / labels.length).toBeGreaterThan(0.75);

  const fresh = await Promise.all(commandsOf(/^6\./).map((line) => runLine(`${line} --yes`)));
  for (const one of fresh) expect(one.stdout).toContain('certified model risk-2.');
  const [second, ...others] = new Set(fresh.map((one) => resultIn(one.stdout)));
  expect([second === result, others]).toEqual([false, []]);

  // All may give the same flags, too.
  const further = await Promise.all(
    OWNERS.map((owner) => runLine(`${owner}$ murmur network experiment --set learning.localSteps=20 --yes`)),
  );
  for (const one of further) expect(updatesIn(one.stderr)).toBeGreaterThan(updatesIn(fresh[0]?.stderr ?? '') + 1000);
});
