import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { digits } from '../flock.ts';
import { Consortium } from './consortium.ts';

const sha256 = 'a'.repeat(64);
const { data } = digits().spec;

it.each<[string, (url: string) => object]>([
  ['data.source.url', (url) => ({ data: { source: { url }, sha256 } })],
  ['architecture.from.url', (url) => ({ data, architecture: { from: { url: `${url}/model.json`, sha256 } } })],
  [
    'endpoint',
    (url) => ({ data: { source: { url }, sha256 }, architecture: { pretrained: { hub: 'a/b', endpoint: url } } }),
  ],
])('a validator reports an agreed %s on loopback, and does not connect', async (_field, specOf) => {
  let connections = 0;
  await using server = createServer((_, response) => response.end()).on('connection', () => connections++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const spec = TrainingSpec.parse(specOf(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
  await using consortium = new Consortium({ ...digits(), spec });
  const owner = await consortium.owner('a', 'exposed', ['']);
  await consortium.agree([owner]);
  await consortium.start(owner);
  await expect
    .poll(async () => JSON.stringify(await owner.flock.status(owner.birds[0].name)))
    .toContain('is neither public nor in MURMURATION_ALLOWED_ADDRESSES');
  expect(connections).toBe(0);
});
