/** Runs the commands of docs/guides/study-report.md for two owners, each with its own embedded cluster. */
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { decodeReport, type Report } from '../../src/cli/network/report/format.ts';
import { eventually, freePort, Home } from './cluster.ts';

async function owner() {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  const network = (line: string) => home.done('network', ...line.split(' '));
  const report = async (): Promise<Report> => {
    const { out } = await network(`report --out ${join(home.folder, 'board.html')} -o json`);
    return decodeReport(await readFile(JSON.parse(out).json, 'utf8'));
  };
  return { home, network, report };
}

const weightBytes = ({ measured }: Report) => measured.traffic.entries.find(({ kind }) => kind === 'weights');

test('the reports of two owners agree, are verified, and keep their figures after a crash', async () => {
  const [north, south] = [await owner(), await owner()];
  const [invitation, agreement] = ['invitation', 'agreement'].map((name) => join(north.home.folder, `${name}.json`));
  const [a, b] = ['a', 'b'].map((name) => `samples/own-data/ward-${name}.csv`);
  const address = `127.0.0.1:${await freePort(32_100)}`;
  await north.network(`invite ${a} --label outcome --owner north --address ${address} --out ${invitation}`);
  expect((await north.home.murmur('network', 'report')).err).toContain('no agreement in force');
  await south.network(`accept ${invitation} ${b} --owner south --out ${agreement} --yes`);
  const [trained] = await Promise.all([
    north.network(`train ${agreement} ${a} --yes`),
    south.network(`train ${agreement} ${b}`),
  ]);

  const [ours, theirs] = await Promise.all([north.report(), south.report()]);
  const [own] = ours.measured.models;
  expect(ours.measured).toMatchObject({ gaps: [], models: [{ isFinished: true }] });
  expect(trained.out).toContain(`CID ${own?.result?.version?.cid}`);
  expect(own?.result?.alone).toMatchObject({ isFinished: true, intervals: { auc: expect.anything() } });
  expect(own?.rounds?.common.length).toBeGreaterThan(3);
  expect(own?.rounds?.own.length).toBeGreaterThan(10);
  expect(own?.rounds?.stretches.at(-1)?.counted.map(({ name }) => name)).toEqual(['north', 'south']);
  expect(theirs.stated).toMatchObject([
    { rows: own?.result?.rows, alone: { metrics: { auc: expect.closeTo(own!.result!.alone!.metrics.auc!, 2) } } },
  ]);
  expect(ours.pooled).toMatchObject([{ metric: 'accuracy', owners: ['north', 'south'], alone: expect.anything() }]);
  expect(theirs.pooled).toEqual(ours.pooled);
  expect(weightBytes(ours)!.sentBytes / weightBytes(theirs)!.receivedBytes).toBeCloseTo(1, 1);
  expect(ours.measured.mailed[0]).toMatchObject({ file: 'invitation.json', bytes: (await stat(invitation!)).size });

  for (const { pid, words } of await north.home.processes())
    if (words.includes(' validator --name ')) process.kill(pid, 'SIGKILL');
  await eventually('the same figures after the crash', 120, async () => {
    const [after] = (await north.report()).measured.models;
    expect([after?.result, after?.rounds?.common]).toEqual([own?.result, own?.rounds?.common]);
    return true;
  });
  expect(await north.report()).toMatchObject({ measured: { traffic: { seats: [{ uncleanStops: 1 }] } } });

  await north.home.done('down');
  for (const file of ['board.html', 'board.json'])
    expect((await north.network(`verify ${join(north.home.folder, file)}`)).out).toContain('are valid');
});
