// What a real store cannot show. The store, STS, the agent of the node and the proxy are mocks on loopback.
import { execFile } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import type { Grant } from '../../../../src/api/index.ts';
import { grantsOf, openBucket } from '../../../../src/ml/downloads/index.ts';
import { folderWith, granted, secretRef, serve, signal } from './granted.ts';

const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'session' };
const Expiration = new Date(Date.now() + 3_600_000).toISOString();
const ASSUMED = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
    <AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${Expiration}</Expiration>
    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
const store = () => serve((_, response) => response.end('rows'));
const tokenFile = async () => `${await folderWith({ token: 'of-the-pod' })}/token`;

async function read(grant: Partial<Grant> & { endpoint: string }, env = {}, key = 'a.csv'): Promise<string> {
  const options = await granted([{ url: 's3://lake/a', ...grant }], KEYS);
  Object.assign(options.env, env);
  await using bucket = await openBucket('s3://lake/a', 'read', grantsOf(options));
  return await text((await bucket.get(key, signal))!);
}

async function webIdentity(status: number, answer: string) {
  const bodies: string[] = [];
  const { url } = await serve(async (request, response) => {
    bodies.push(await text(request));
    response.writeHead(status).end(answer);
  });
  const env = { AWS_ROLE_ARN: 'reader', AWS_WEB_IDENTITY_TOKEN_FILE: await tokenFile(), AWS_ENDPOINT_URL_STS: url };
  return { bodies, env };
}

it('signs with the role that STS gives for the token of the pod', async () => {
  const { url: endpoint, requests } = await store();
  const { bodies, env } = await webIdentity(200, ASSUMED);
  expect(await read({ endpoint, podIdentity: true }, { ...env, AWS_REGION: 'eu-west-1' })).toBe('rows');
  expect(bodies).toEqual([expect.stringMatching(/RoleArn=reader.*WebIdentityToken=of-the-pod/)]);
  expect(requests[0]?.headers.authorization).toMatch(/Credential=role\/\d+\/eu-west-1\/s3/);
  expect(requests[0]?.headers['x-amz-security-token']).toBe('t');
});

it('signs with the role that the agent of the node gives, and asks it without the proxy', async () => {
  const proxy = await store();
  const answer = { AccessKeyId: 'role', SecretAccessKey: 's', Token: 't', Expiration };
  const agent = await serve((_, response) => response.end(JSON.stringify(answer)));
  const { url: endpoint, requests } = await store();
  const env = {
    AWS_CONTAINER_CREDENTIALS_FULL_URI: agent.url,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: await tokenFile(),
    HTTP_PROXY: proxy.url,
  };
  await read({ endpoint, podIdentity: true }, env);
  expect(agent.requests.map(({ headers }) => headers.authorization)).toEqual(['of-the-pod']);
  expect(proxy.requests.map(({ headers }) => headers.authorization)).toEqual([expect.stringContaining('=role/')]);
  expect(requests).toEqual([]);
});

it('names the fix if the pod has no role, or may not assume it', async () => {
  const grant = { endpoint: (await store()).url, podIdentity: true };
  const { env } = await webIdentity(403, '<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>');
  await expect(read(grant)).rejects.toThrow('Set podTemplate.spec.serviceAccountName');
  await expect(read(grant, env)).rejects.toThrow('the role trusts the ServiceAccount');
});

it('does not use the role of the pod unless the grant says so', async () => {
  const { url: endpoint, requests } = await store();
  const { bodies, env } = await webIdentity(500, '');
  await read({ endpoint }, env);
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
  expect(bodies).toEqual([]);
});

it('follows no redirect', async () => {
  const other = await store();
  const { url: endpoint } = await serve((_, response) => response.writeHead(307, { location: other.url }).end());
  await expect(read({ endpoint, secretRef })).rejects.toThrow('(status 307). Check endpoint');
  expect(other.requests).toEqual([]);
});

it('refuses a key that leads out of the grant', async () => {
  const { url: endpoint, requests } = await store();
  await expect(read({ endpoint, secretRef }, {}, '../b/a.csv')).rejects.toThrow('leads out of s3://lake/a');
  expect(requests).toEqual([]);
});

it.each([
  ['<Error><Code>ExpiredToken</Code><Message>session</Message></Error>', /\(ExpiredToken\)\. Correct the keys[^.]*\.$/],
  ['<html><p>session', /\(status 400\)\. Check endpoint/],
])('quotes only the code of the answer %s', async (answer, message) => {
  const { url: endpoint } = await serve((_, response) => response.writeHead(400).end(answer));
  await expect(read({ endpoint, secretRef })).rejects.toThrow(message);
});

it('lists all pages, without the markers of folders', async () => {
  const { url: endpoint } = await serve(({ url = '' }, response) => {
    const page = url.includes('continuation-token=n%2B%3D')
      ? '<Contents><Key>a/2</Key></Contents><Contents><Key>a/b/</Key></Contents>'
      : '<Contents><Key>a/1</Key></Contents><NextContinuationToken>n+=</NextContinuationToken>';
    response.end(`<ListBucketResult>${page}</ListBucketResult>`);
  });
  await using bucket = await openBucket(
    's3://lake/a',
    'read',
    grantsOf(await granted([{ url: 's3://lake', endpoint }])),
  );
  expect(await bucket.list('', signal)).toMatchObject([{ key: '1' }, { key: '2' }]);
});

it('loads the SDK only on first use, and keeps it out of ~/.aws', async () => {
  const { env, mounts } = await granted([{ url: 's3://lake', endpoint: (await store()).url, podIdentity: true }]);
  const script = `
    const files = require('node:fs/promises');
    const { readFile } = files;
    files.readFile = (file, ...rest) => (/[/][.]aws[/]/.test(file) && console.log(file), readFile(file, ...rest));
    const showSdk = () => console.log(Object.keys(require.cache).some((file) => file.includes('@aws-sdk')));
    import('./src/ml/downloads/index.ts').then(async ({ grantsOf, openBucket }) => {
      showSdk();
      await using bucket = await openBucket('s3://lake', 'read', grantsOf({ env: process.env, mounts: '' }));
      await bucket.get('a.csv', new AbortController().signal);
      showSdk();
    });`;
  const role = await webIdentity(200, ASSUMED);
  const options = { env: { ...env, ...role.env, HOME: mounts } };
  expect((await promisify(execFile)(process.execPath, ['-e', script], options)).stdout).toBe('false\ntrue\n');
});
