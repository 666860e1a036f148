/** Runs the commands of the guide to `murmur evaluate`, against validators that follow a rule. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
// Loaded here, so that no test spends its time limit on them.
import '../../../../src/cli/commands/evaluate.ts';
import '../../../../src/cli/commands/predict.ts';
import { WrittenSpec } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { FakeCluster } from '../pull/fake-cluster.ts';

const page = readFileSync('docs/guides/evaluate.md', 'utf8');
const commands = [...page.matchAll(/^ {4}murmur (.+)$/gm)].map(([, line = '']) => line);
const classes = ['no', 'yes'];
const schema = { columns: ['calls', 'age'].map((name) => ({ name, kind: 'number' })), label: 'left', classes };
const riskOf = (calls: number): number => 1 / (1 + Math.exp(6 - calls));

const validator = createServer(async (request, response) => {
  const age = Number(/\/versions\/(\d+)/.exec(request.url ?? '')?.[1] ?? 800);
  const version = { cid: `cid${age}`, age };
  if (request.method === 'GET') return void response.end(JSON.stringify({ version, columns: 2, schema }));
  const { instances } = (await json(request)) as { instances: [number][] };
  const risks = instances.map(([calls]) => riskOf(age === 800 ? calls + 0.5 : calls - 2.5));
  response.end(JSON.stringify({ version, classes, predictions: risks.map((risk) => [1 - risk, risk]) }));
});

let cluster: FakeCluster;
beforeAll(async () => {
  await new Promise<void>((resolve) => validator.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(validator.address() as AddressInfo).port}`;
  cluster = await FakeCluster.start({
    pods: () => new Map([['a', { url, blocksUrl: url }]]),
    models: () => [
      { name: 'churn', uid: 'churn', spec: WrittenSpec.parse({ data: { source: { configMap: { name: 'churn' } } } }) },
    ],
    charter: '',
    authority: '',
  });
  const random = seeded(1);
  const rows = Array.from({ length: 500 }, (_, i) => {
    const calls = Math.floor(10 * random());
    return `c${i % 100},${calls},${20 + (i % 50)},${random() < riskOf(calls) ? 'Yes' : 'No'}\n`;
  });
  writeFileSync(join(cluster.folder, 'march.csv'), `customer,calls,age,left\n${rows.join('')}`);
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  validator.closeAllConnections();
  validator.close();
});

const murmur = (line: string) => cluster.murmur(...line.replaceAll("'", '').split(' '));

it.each(commands)('murmur %s', async (line) => expect(await murmur(line)).toMatchObject({ code: 0 }));

it('prints what the guide shows', async () => {
  const { out } = await murmur('evaluate churn march.csv');
  expect(/```text\n([^`]+)```/.exec(page)?.[1]).toBe(out);
});

it('prints JSON, and exits with 1 if a requirement is not met', async () => {
  const { code, out, err } = await murmur('evaluate churn march.csv -o json --require accuracy>=0.99');
  expect([code, err]).toEqual([1, expect.stringContaining('does not meet accuracy>=0.99 (it is 0.')]);
  expect(JSON.parse(out)).toMatchObject({ kind: 'Evaluation', rows: 500, requirements: [{ isMet: false }] });
});

it('has a predict that takes the same threshold, and keeps columns', async () => {
  const { out } = await murmur('predict churn --file march.csv --keep customer --threshold yes=0 -o csv');
  expect(out).toMatch(/^row,customer,class,.*\n2,c0,yes,/);
});
