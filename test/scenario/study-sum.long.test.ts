/** Runs the commands of docs/guides/studies.md for a secure sum, on made-up patients. South and west only dial out. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { Client } from '../../src/lib/kube/index.ts';
import { patients } from '../unit/cli/network/study/patients.ts';
import { eventually, type ValidatorStatus } from './cluster.ts';
import { OWNERS, resultIn, StudySites } from './study-sites.ts';

const ROWS = { north: 300, south: 900, west: 150 };

let sites: StudySites;

const inFolder = (name: string): string => sites.inCache(`joint/${name}`);
const outputOf = async (line: string): Promise<string> => (await sites.run(line)).stdout;

beforeAll(async () => {
  sites = await StudySites.make();
  mkdirSync(inFolder(''), { recursive: true, mode: 0o700 });
  for (const [at, owner] of OWNERS.entries()) writeFileSync(inFolder(`${owner}.csv`), patients(ROWS[owner], at + 1));
});
afterAll(async () => {
  sites.interrupt();
  await Promise.all(OWNERS.map((owner) => sites.home.murmur('down', '--yes', '--name', `joint-${owner}`)));
  await sites.home.remove();
});

/** The validator knows that at once, and the status of its Model only seconds later. */
async function awaitFirstRounds(): Promise<void> {
  const kubeconfig = sites.inCache('kubeconfig-joint-west');
  const client = Client.from(await loadKubeConfig({ kubeconfig }, { env: sites.home.env, folder: '.' }));
  await eventually('the first rounds', 180, async () => {
    const { models } = (await client.raw(
      '/api/v1/namespaces/default/pods/risk-0:8080/proxy/status',
    )) as ValidatorStatus;
    return (models[0]?.age ?? 0) > 50;
  }).finally(() => client.close());
}

test('three unequal sites train with a secure sum, wait for one that is away, and report the figures of all', async () => {
  const [invite = '', ...rest] = sites.commandsOf('docs/guides/studies.md', /^A secure sum/);
  const linesOf = (command: string) => rest.filter((line) => line.includes(` network ${command}`));
  await Promise.all(
    OWNERS.map((owner) => sites.run(`${owner}$ murmur up --cluster embedded --name joint-${owner} --no-manifest`)),
  );
  await sites.run(invite);
  await Promise.all(linesOf('accept').map((line) => sites.run(line)));
  const training = Promise.all(
    linesOf('train').map(async (line) => {
      if (!line.startsWith('north'))
        await eventually('the agreement', 120, async () => existsSync(inFolder('risk-agreement.json')));
      return sites.run(`${line} --yes`);
    }),
  );

  await Promise.race([awaitFirstRounds(), training]);
  await sites.signalValidator('west', 'SIGSTOP');
  try {
    for (const line of ['north$ murmur network status', 'south$ murmur status'])
      await eventually(`${line} to name west`, 120, async () =>
        /waits for west\. The secure sum needs them/.test(await outputOf(line)),
      );
  } finally {
    await sites.signalValidator('west', 'SIGKILL');
  }

  const trained = await training;
  const commonLines = trained.map(({ stdout }) =>
    stdout.match(/^(The common result|All owners together|On the \d+ test rows of all).*/gm),
  );
  expect(commonLines).toEqual(
    Array(3).fill([resultIn(trained[0]!.stdout), expect.anything(), expect.stringContaining('alone')]),
  );
  expect(new Set(commonLines.map(String)).size).toBe(1);
  for (const { stderr } of trained) expect(stderr).toContain('both other owners would have to collude');
  expect(readFileSync(inFolder('risk-agreement.json'), 'utf8')).not.toMatch(/profile|bins/);
  expect((await outputOf('south$ murmur network status')).match(/hidden by the secure sum/g)).toHaveLength(2);

  const reports = await Promise.all(OWNERS.map((owner) => sites.report(owner)));
  const own = reports.map(({ measured }) => measured.models[0]!.result!);
  const rows = own.reduce((sum, one) => sum + one.rows!, 0);
  const shareOf = (accuracy: (one: (typeof own)[number]) => number | undefined) =>
    expect.closeTo(own.reduce((sum, one) => sum + accuracy(one)! * one.rows!, 0) / rows, 4);
  const together = { value: shareOf(({ metrics }) => metrics.accuracy) };
  const alone = { value: shareOf((one) => one.alone?.metrics.accuracy) };
  for (const report of reports) {
    expect(report).toMatchObject({
      stated: [],
      measured: { gaps: [] },
      pooled: [{ owners: OWNERS, rows, together, alone }],
    });
    expect(report.measured.traffic.kinds[0]?.meaning).toMatch(/^Masked parts/);
  }
  for (const line of [...linesOf('report'), ...linesOf('verify')])
    expect(await outputOf(line)).toContain(commonLines[0]?.[2]);
});
