import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { model, readyNode } from '../fleet/objects.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cli-bundle-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const secret = 'Planted-S3cr3t';
const ours = 'GET /apis/murmuration.dev/v1alpha1/namespaces/default';
const pods = 'GET /api/v1/namespaces/default/pods';

/** A validator, a model and a pod that have the secret wherever users and programs may have put it. */
function planted() {
  const node = readyNode('flock-0');
  const digits = model();
  const conditions = [{ type: 'Ready', status: 'False', reason: 'DataMalformed', message: `Row 7 of x has ${secret}` }];
  const env = [{ name: 'MINE', value: secret }];
  const source = { url: `https://jane:${secret}@data.example/x.csv?sig=${secret}` };
  return {
    'GET /version': { gitVersion: 'v1.33.0' },
    [`${ours}/validatornodes`]: {
      items: [{ ...node, spec: { ...node.spec, podTemplate: { spec: { containers: [{ name: 'validator', env }] } } } }],
    },
    [`${ours}/models`]: {
      items: [{ ...digits, spec: { ...digits.spec, data: { ...digits.spec.data, source } }, status: { conditions } }],
    },
    [`${ours}/validatorfleets`]: { items: [] },
    [`${ours}/modelshards`]: { items: [] },
    [pods]: {
      items: [
        {
          metadata: { name: 'flock-0' },
          spec: { containers: [{ name: 'validator', env }] },
          status: { containerStatuses: [{ name: 'validator', restartCount: 2 }] },
        },
      ],
    },
    [`${pods}/flock-0/log`]: `2026-11-21T12:00:01Z {"release":"0.7.0","msg":"got it","url":"https://jane:${secret}@x/"}\n`,
    [`${pods}/flock-0:8080/proxy/status`]: { problems: [{ message: `password=${secret}` }] },
    [`${pods}/flock-0:8080/proxy/metrics`]: 'murmuration_peers 3\n',
    'GET /apis/events.k8s.io/v1/namespaces/default/events': { items: [{ note: `Bearer ${secret}` }] },
    // Nobody may ask for these.
    'GET /api/v1/namespaces/default/secrets': { items: [{ data: { key: secret } }] },
    'GET /api/v1/namespaces/default/configmaps': { items: [{ data: { key: secret } }] },
  };
}

describe('murmur support-bundle', () => {
  it('has everything but the secrets, and lists it', async () => {
    await using api = await FakeApi.start(planted());
    const io = fakeIo({ folder, env: { HOME: folder } });
    const words = ['support-bundle', '--out', 'report.tgz', '--kubeconfig', await api.kubeconfig(folder)];
    expect(await run(words, io)).toBe(0);

    const file = join(folder, 'report.tgz');
    const text = gunzipSync(await readFile(file)).toString();
    expect(text).not.toContain(secret);
    expect(text).not.toContain(Buffer.from(secret).toString('base64'));
    expect(api.asked.filter(({ path }) => /secrets|configmaps/.test(path))).toEqual([]);
    await writeFile(join(folder, 'ordinary'), '');
    expect((await stat(file)).mode).toBe((await stat(join(folder, 'ordinary'))).mode);
    expect(execFileSync('tar', ['-tvzf', file], { encoding: 'utf8' })).toMatch(/^(-rw-r--r--.*\n)+$/);

    const listed = execFileSync('tar', ['-tzf', file], { encoding: 'utf8' }).trim().split('\n');
    const names = listed.map((name) => name.split('/').slice(1).join('/'));
    expect(names).toEqual(
      expect.arrayContaining([
        ...['versions.json', 'findings.json', 'objects/events.json', 'objects/models.json', 'objects/pods.json'],
        ...['logs/flock-0.validator.log', 'logs/flock-0.validator.previous.log', 'logs/flock-0.signer.log'],
        ...['validators/flock-0.metrics.txt', 'validators/flock-0.status.json'],
      ]),
    );
    for (const name of names) expect(io.written.out()).toContain(name);
    const log = execFileSync('tar', ['-xzOf', file, listed.find((name) => name.endsWith('validator.log')) ?? '']);
    expect(log.toString()).toBe('{"release":"0.7.0","msg":"got it","url":"https://(removed)@x/"}\n');

    expect(await run(words, io)).toBe(2);
    expect(io.written.err()).toContain('report.tgz exists already');
  });
});
