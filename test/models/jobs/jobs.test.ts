/** The jobs of docs/market/pretrained.md, with the real bases on a mirror. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { eventually } from '../../scenario/cluster.ts';
import { patient } from '../../time-limits.ts';
import { MockHub } from '../../unit/ml/pretrained/mock-hub.ts';
import { download, hubIsReachable } from '../hub.ts';
import { startNetwork } from './network.ts';
import { answer, classify, readJson } from './results.ts';

const TITLE = 'a job on a pretrained model';
const ENCODER = 'sentence-transformers/all-MiniLM-L6-v2';
const DECODER = 'HuggingFaceTB/SmolLM2-135M-Instruct';

const guide = await readFile('docs/market/pretrained.md', 'utf8');
const filesOf = async (example: string): Promise<Record<string, string>> =>
  parseAllDocuments(await readFile(`manifests/${example}.yaml`, 'utf8'))
    .at(-1)!
    .toJS().data;
const files = { ...(await filesOf('text-classifier')), ...(await filesOf('lora')) };

describe.runIf(await hubIsReachable(TITLE))(TITLE, () => {
  const opened = new AsyncDisposableStack();
  const bases = { [ENCODER]: '', [DECODER]: '' };
  let hub: MockHub;
  let dataHost: string;
  let network: Awaited<ReturnType<typeof startNetwork>>;

  beforeAll(async () => {
    for (const name of [ENCODER, DECODER] as const)
      bases[name] = await download(name, AbortSignal.timeout(patient(240_000)));
    const repositories = Object.entries(bases).map(([name, folder]) => [name, { folder, isFixed: true }]);
    hub = opened.use(await MockHub.start(Object.fromEntries(repositories)));
    const server = opened.use(createServer(({ url }, response) => response.end(files[url!.slice(1)])));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    dataHost = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const hosts = ['huggingface.co', ...hub.hosts, dataHost];
    network = await startNetwork({ mirror: hub.url, hosts, periodSeconds: 20 }, opened);
  });
  afterAll(() => opened.disposeAsync());

  /** The Model of the guide, with the commit of the mirror and the address of the data. */
  function manifestOf(base: string): string {
    const shown = guide.match(/(?<=```yaml\n)[^`]+/g)!.find((block) => block.includes(base))!;
    const data = files[/url: .*\/(.+)/.exec(shown)![1]!]!;
    return shown
      .replace(/(?<=revision: )\w+/, hub.commit(base))
      .replace('https://data.example.org', `http://${dataHost}`)
      .replace('DIGEST', createHash('sha256').update(data).digest('hex'));
  }

  /** Pays until a version has so many steps, checks audits, pay and provenance, and returns the pulled folder. */
  async function buy(name: string, base: string, steps: number): Promise<string> {
    const { home, chain } = network;
    const murmur = (line: string) => network.murmur(`${line} --chain market.json`);
    const send = (line: string) => murmur(`${line} --wallet buyer.json`);
    await writeFile(join(home.folder, `${name}.yaml`), manifestOf(base));
    const { job } = await send(`job submit ${name}.yaml --budget 1000 --periods 200 --price 5000`);
    await eventually(`pay for both validators, and a version of ${steps} steps`, 600, async () => {
      const { pays, result } = (await chain.job(job))!;
      return pays.length === 2 && (result?.height ?? 0) >= steps;
    });
    await send(`job cancel ${job}`);
    await murmur(`job status ${job} --wait --timeout ${Math.ceil(patient(180_000))}ms`);
    await murmur(`job pull ${job} --out ${name}`);
    expect(await murmur(`provenance ${name}`)).toMatchObject({
      verdict: 'Attested',
      job: { id: job, isItsSpec: true, isItsData: true },
    });
    for (const node of ['flock-0', 'flock-1']) {
      const work = await eventually(`the credit of ${node}`, 60, async () =>
        (await home.find(ValidatorNode, node))?.status?.work?.find(
          (one) => one.model === `job-${job}` && one.audited > 0,
        ),
      );
      expect(work).toMatchObject({ failed: 0, credited: work.claimed });
    }
    return join(home.folder, name);
  }

  test('gives its buyer a classifier that sorts tickets', async () => {
    const folder = await buy('tickets', ENCODER, 200);
    const config = { base_model_name_or_path: ENCODER, revision: hub.commit(ENCODER) };
    expect(await readJson(folder, 'head_config.json')).toMatchObject(config);
    const rows = files['tickets.csv']!.trim().split('\n').slice(1);
    const labels = await classify(
      folder,
      bases[ENCODER],
      rows.map((row) => row.slice(row.indexOf(',') + 1)),
    );
    const accuracy = rows.filter((row, at) => row.startsWith(`${labels[at]},`)).length / rows.length;
    expect(accuracy).toBeGreaterThan(0.85);
  });

  test('gives its buyer a LoRA adapter that answers in the style of the chats', async () => {
    const folder = await buy('pirate', DECODER, 20);
    const config = { base_model_name_or_path: DECODER, revision: hub.commit(DECODER) };
    expect(await readJson(folder, 'adapter_config.json')).toMatchObject(config);
    expect(await answer(folder, bases[DECODER], 'What is the capital of Germany?')).toMatch(/^Arr, that be/);
  });
});
