import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { cutTextsOf } from '../../../../src/cli/data/texts/cut-texts.ts';
import { openCheckpoint, openEncoder } from '../../../../src/ml/pretrained/index.ts';
import { modelFolder } from '../../ml/learning/lora/engines.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';

const BASE = { hub: 'test/bert' };
const LONG = 'a '.repeat(600);
const at = (endpoint: string) => ({ env: { HF_ENDPOINT: endpoint }, signal: new AbortController().signal });

it('texts are counted as cut from the first token too many on, without the weights', async () => {
  await using hub = await MockHub.start({ [BASE.hub]: modelFolder('bert') });
  const { maxTokens } = await openEncoder(await openCheckpoint(modelFolder('bert')));
  // Two tokens mark the start and the end.
  const texts = ['a', 'a '.repeat(maxTokens - 2), 'a '.repeat(maxTokens - 1), LONG];
  expect(await cutTextsOf(texts, BASE, at(hub.url))).toEqual({ count: 2, maxTokens });
  expect(hub.weightBytes).toBe(0);
});

it('the hub is not asked for short texts, or for a Model with another hub', async () => {
  await using hub = await MockHub.start({ [BASE.hub]: modelFolder('bert') });
  await cutTextsOf(['Where is my card?'], BASE, at(hub.url));
  await cutTextsOf([LONG], { ...BASE, endpoint: `${hub.url}/other` }, at(hub.url));
  expect(hub.requests).toEqual([]);
});

it('a hub that refuses gives an estimate', async () => {
  await using hub = await MockHub.start({});
  expect(await cutTextsOf(['a', LONG], BASE, at(hub.url))).toMatchObject({ count: 1, estimated: 'count and limit' });
});

it('a hub that never answers gives an estimate', async () => {
  const silent = createServer(() => undefined);
  onTestFinished(() => void silent.close().closeAllConnections());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const io = at(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`);
  expect(await cutTextsOf([LONG], BASE, io)).toMatchObject({ count: 1, estimated: 'count and limit' });
});
