import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { API_VERSION, EXPLICIT_PATHS, KINDS, type Kind, without } from '../../../src/api/index.ts';
import { apiServer } from '../harness.ts';
import { CASES, type Case } from './verdict.table.ts';
import { AUDIT_CASES } from './verdict-audit.table.ts';
import { CODE_CASES } from './verdict-code.table.ts';
import { COMMON_ROUNDS_CASES } from './verdict-common-rounds.table.ts';
import { CURVATURE_CASES } from './verdict-curvature.table.ts';
import { GRANT_CASES } from './verdict-grants.table.ts';
import { PIPELINE_CASES } from './verdict-pipeline.table.ts';
import { PRETRAINED_CASES } from './verdict-pretrained.table.ts';
import { PRIVACY_CASES } from './verdict-privacy.table.ts';
import { SCHEMA_CASES } from './verdict-schema.table.ts';
import { WORKER_CASES } from './verdict-workers.table.ts';

const api = apiServer();
let namespace: string;
beforeAll(async () => {
  namespace = await api.namespace('verdict');
});
afterAll(() => api.close());

type Verdict = { readonly valid: true; readonly spec: unknown } | { readonly valid: false; readonly messages: string };

const document = (of: Case, index: number, spec: unknown) => {
  const unique = createHash('sha256').update(`${index}`).digest('hex');
  const name = of.name ?? (of.kind === 'StakeKeyReservation' ? unique : `case-${index}`);
  return JSON.parse(JSON.stringify({ apiVersion: API_VERSION, kind: of.kind, metadata: { name }, spec }));
};

/** Validates the document and its update with zod. */
function byZod(of: Case, index: number): Verdict {
  const kind: Kind = KINDS[of.kind];
  const after = kind.schema.safeParse(document(of, index, of.spec));
  if (!after.success) {
    return {
      valid: false,
      messages: after.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; '),
    };
  }
  const parsed = after.data as { readonly spec: unknown };
  if (of.before !== undefined) {
    const before = kind.schema.parse(document(of, index, of.before)) as { readonly spec: unknown };
    const broken = kind.violatedTransitions(parsed, before);
    if (broken.length > 0) return { valid: false, messages: broken.map(({ says }) => says).join('; ') };
  }
  return { valid: true, spec: parsed.spec };
}

/** Sends the document and its update to the API server. */
async function byApiServer(of: Case, index: number): Promise<Verdict> {
  const kind: Kind = KINDS[of.kind];
  const scope = kind.namespaced ? `/namespaces/${namespace}` : '';
  const path = `/apis/${API_VERSION}${scope}/${kind.plural}`;
  const first = await api.call('POST', path, document(of, index, of.before ?? of.spec));
  if (of.before === undefined) {
    return first.code < 300 ? { valid: true, spec: first.body.spec } : { valid: false, messages: first.body.message };
  }
  expect(first.code, first.body.message).toBe(201);
  const { resourceVersion, name } = first.body.metadata;
  const changed = document(of, index, of.spec);
  const second = await api.call('PUT', `${path}/${name}`, { ...changed, metadata: { name, resourceVersion } });
  return second.code < 300 ? { valid: true, spec: second.body.spec } : { valid: false, messages: second.body.message };
}

describe('zod and the API server agree on', () => {
  test.each(
    [
      ...CASES,
      ...GRANT_CASES,
      ...PRETRAINED_CASES,
      ...SCHEMA_CASES,
      ...PRIVACY_CASES,
      ...AUDIT_CASES,
      ...PIPELINE_CASES,
      ...WORKER_CASES,
      ...CURVATURE_CASES,
      ...COMMON_ROUNDS_CASES,
      ...CODE_CASES,
    ].map((of, index) => [`a ${of.kind} ${of.title}`, of, index] as const),
  )('%s', async (_, of, index) => {
    const zod = byZod(of, index);
    const server = await byApiServer(of, index);
    const said = JSON.stringify({ zod, server });
    expect([zod.valid, server.valid], said).toEqual([of.says === undefined, of.says === undefined]);
    if (zod.valid && server.valid) {
      // compare the defaults too
      expect(zod.spec).toEqual(server.spec);
    }
    if (!server.valid && of.says !== undefined) expect(server.messages).toContain(of.says);
  });
});

test('they differ on the lists explicit, which the API server must keep for the migration of stored Models', async () => {
  const learning = { explicit: ['fanout'], earlyStopping: { explicit: ['patience'] } };
  const of: Case = { title: '', kind: 'Model', spec: { code: { runtime: 'torch' }, learning } };
  const [zod, server] = [byZod(of, 10_001), await byApiServer(of, 10_001)];
  expect(server).toMatchObject({ valid: true, spec: { learning } });
  expect(zod).toEqual({ ...server, spec: without((server as { spec: Record<string, unknown> }).spec, EXPLICIT_PATHS) });
});

test('the error for an invalid document starts with the field', async () => {
  const of: Case = { title: '', kind: 'Model', spec: { data: { source: { url: 'https://x/y' }, classes: 2 } } };
  const verdict = await byApiServer(of, 10_000);
  expect(verdict).toMatchObject({
    valid: false,
    messages: expect.stringMatching(
      /spec\.data\.sha256: .*data\.sha256 is required with data\.source\.url: run sha256sum/,
    ),
  });
});

test('unknown fields are reported in strict mode, which kubectl uses', async () => {
  const { code, body } = await api.call(
    'POST',
    `/apis/${API_VERSION}/namespaces/${namespace}/validatornodes?fieldValidation=Strict`,
    { apiVersion: API_VERSION, kind: 'ValidatorNode', metadata: { name: 'typo' }, spec: { netwrok: 'x' } },
  );
  expect(code).toBe(400);
  expect(body.message).toContain('unknown field "spec.netwrok"');
});
