import { describe, expect, it } from 'vitest';
import { redactObject, redactText } from '../../../../src/cli/support/redact.ts';

const secret = 'S3cr3t-of-jane';

describe('text of a support bundle', () => {
  it.each([
    `https://jane:${secret}@data.example/x.csv`,
    `s3://jane:a/${secret}@host/x`,
    `https://${secret}@host`,
    `GET https://data.example/x.csv?X-Amz-Signature=${secret}&x=1 failed`,
    `{"token":"${secret}","msg":"x"}`,
    `{"msg":"sent {\\"password\\": \\"${secret}\\"} to x"}`,
    `"client_secret": "with \\" quote ${secret}"`,
    `password = '${secret} and more'`,
    `password=${secret}`,
    `HF_TOKEN=${secret}`,
    `AWS_SECRET_ACCESS_KEY: ${secret}`,
    `curl --api-key ${secret} x`,
    `Authorization: Bearer ${secret}`,
    `authorization: Basic ${Buffer.from(secret).toString('base64')}`,
    `-----BEGIN PRIVATE KEY-----\n${secret}\n-----END PRIVATE KEY-----`,
    `{"err":"-----BEGIN EC PRIVATE KEY-----\\n${secret}`,
  ])('has no secret of: %s', (text) => {
    const left = redactText(text);
    expect(left).not.toContain(secret);
    expect(left).not.toContain(Buffer.from(secret).toString('base64'));
    expect(left).toContain('(removed)');
  });

  it('has no keys, but shows where the same bytes occur', () => {
    const key = 'a1'.repeat(32);
    const left = redactText(`0x${key} ${key.toUpperCase()} ${Buffer.from(key, 'hex').toString('base64')}`);
    expect(left).toMatch(/^\(hex (\w{12})\) \(hex \1\) \(removed\)$/);
    const identity = Buffer.concat([Buffer.from([8, 1, 18, 64]), Buffer.alloc(64, 7)]).toString('base64');
    expect(redactText(`key ${identity}`)).toBe('key (removed)');
    expect(redactText('eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.c2ln')).toBe('(removed)');
  });

  it.each([
    'Secret "web-stake" not found',
    `docker-pullable://registry.example:5000/murmuration@sha256:${'ab'.repeat(32)}`,
    'http://flock-0.default.svc:8080/v1/models',
    'bafyreictwsmkw6vxvve72s5zxkbx3pldmh33odanjke2p3iffmp6r6anfe certified by 4 of 4',
    `03${'fd'.repeat(32)}`,
    '{"level":"info","tokens":12,"secretName":"web-stake"}',
  ])('keeps what is not secret: %s', (text) => {
    expect(redactText(text)).toBe(text);
  });
});

describe('an object of a support bundle', () => {
  it('has no values of unknown variables and no copy of itself', () => {
    const env = [
      { name: 'DB', value: secret },
      { name: 'LOG_LEVEL', value: 'debug' },
    ];
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': secret, plain: 'yes' };
    const args = ['--password', secret, '--name', 'flock-0', `--token=${secret}`];
    const left = redactObject({ metadata: { annotations }, spec: { env, args, apiToken: secret, secretName: 'web' } });
    expect(JSON.stringify(left)).not.toContain(secret);
    expect(left).toMatchObject({
      metadata: { annotations: { plain: 'yes' } },
      spec: { env: [{ name: 'DB' }, { value: 'debug' }], secretName: 'web' },
    });
  });
});

it.each([
  ['', 'a://b:'],
  ['', 'a://b'],
  ['', 'eyJ-'],
  ['', 'a_'],
  ['-----BEGIN ', 'PRIVATE KEY '],
])('finds a secret after a megabyte of %j and repeated %j', (start, piece) => {
  const harmless = start + piece.repeat(1_000_000 / piece.length);
  expect(redactText(`${harmless} db_password=${secret}`) === `${harmless} db_password=(removed)`).toBe(true);
});

it('leaves only the host of an RPC endpoint', () => {
  const chain = { rpc: 'https://me:pw@rpc.example:8545/v2/abc' };
  expect(redactObject({ chain })).toEqual({ chain: { rpc: 'https://rpc.example:8545' } });
});
