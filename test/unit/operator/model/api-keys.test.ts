import { beforeEach, describe, expect, it } from 'vitest';
import type { Model } from '../../../../src/api/index.ts';
import { ServiceUnavailable } from '../../../../src/lib/kube/index.ts';
import { apiKeyDigestOf, type CharterModel } from '../../../../src/network/membership/index.ts';
import { ApiKeys } from '../../../../src/operator/model/api-keys.ts';

const KEY = 'correct-horse-battery';
const modelWith = (name: string): Model =>
  ({
    metadata: { uid: 'u', namespace: 'garden' },
    spec: { serving: { apiKeySecretRef: { name, key: 'apiKey' } } },
  }) as never;
const model = modelWith('key');
const recorded = [{ uid: 'u', spec: model.spec, apiKeyDigest: 'recorded' } as CharterModel];

let now: number;
let keys: ApiKeys;
beforeEach(() => {
  now = 0;
  keys = new ApiKeys(() => now);
});

const secret = (text: string) => ({ data: { apiKey: Buffer.from(text).toString('base64') } });
const refresh = (answer: object | undefined) =>
  keys.refresh(
    { find: () => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)) } as never,
    model,
  );
const digest = (of = model): string | undefined => keys.digests([of], recorded).get('u')?.apiKeyDigest;

describe('the API key of a Model', () => {
  it('is read without its trailing line break, and again after half a minute', async () => {
    expect(await refresh(secret(`${KEY}\n`))).toMatchObject({ isChanged: true, againInMs: 30_000 });
    now = 29_000;
    expect(await refresh(secret(`new-${KEY}`))).toMatchObject({ isChanged: false, againInMs: 1_000 });
    expect(digest()).toBe(apiKeyDigestOf('u', KEY));
    now = 30_000;
    expect(await refresh(secret(`new-${KEY}`))).toMatchObject({ isChanged: true });
    expect(digest()).toBe(apiKeyDigestOf('u', `new-${KEY}`));
  });

  it('overlaps with the previous one for as long as the Secret has both', async () => {
    const [apiKeyDigest, previousApiKeyDigest] = [`new-${KEY}`, KEY].map((key) => apiKeyDigestOf('u', key));
    await refresh({ data: { apiKey: btoa(`new-${KEY}`), 'apiKey.previous': btoa(`${KEY}\r\n`) } });
    expect(keys.digests([model], recorded).get('u')).toEqual({ apiKeyDigest, previousApiKeyDigest });
    now = 30_000;
    expect(await refresh(secret(`new-${KEY}`))).toMatchObject({ isChanged: true });
    expect(keys.digests([model], recorded).get('u')).toStrictEqual({ apiKeyDigest });
  });

  it('stays accepted beside an invalid previous one', async () => {
    const result = await refresh({ data: { apiKey: btoa(KEY), 'apiKey.previous': btoa('short') } });
    expect(result?.state).toMatchObject({
      reason: 'ApiKeyInvalid',
      message: expect.stringContaining('apiKey.previous'),
    });
    expect(keys.digests([model], recorded).get('u')).toStrictEqual({ apiKeyDigest: apiKeyDigestOf('u', KEY) });
  });

  it.each([
    ['ApiKeyMissing', undefined],
    ['ApiKeyMissing', { data: { other: 'eA==' } }],
    ['ApiKeyInvalid', secret('correct-horse-1\n')],
    ['ApiKeyInvalid', secret(`${KEY}\n${KEY}`)],
  ])('has no digest and the reason %s for Secret %j, and is not quoted', async (reason, found) => {
    const result = await refresh(found);
    expect(result?.state).toMatchObject({ is: 'wrong', reason });
    expect(JSON.stringify(result)).not.toContain('horse');
    expect(digest()).toBeUndefined();
  });

  it('keeps its recorded digest before the first read and after an error, unless the spec names another Secret', async () => {
    expect(digest()).toBe('recorded');
    const result = await refresh(new ServiceUnavailable({ attempt: 'get Secret', code: 503 }, 'try later'));
    expect(result?.state.is).toBe('unknown');
    expect(digest()).toBe('recorded');
    expect(digest(modelWith('other'))).toBeUndefined();
  });
});
