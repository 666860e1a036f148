import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LABELS, PRIVACY_LEDGER } from '../../../../src/api/index.ts';
import { run } from '../../../../src/cli/run.ts';
import { parseManifest } from '../../../../src/cli/up/manifest.ts';
import { fakeIo } from '../fake-io.ts';

let home: string;
const folder = () => join(home, 'embedded-murmuration');
const file = () => join(folder(), 'objects', 'objects.jsonl');

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'down-'));
  mkdirSync(join(folder(), 'objects'), { recursive: true });
});
afterEach(() => rmSync(home, { recursive: true }));

/** Writes a stopped cluster that has the demonstration and one more object. */
function store(table?: string, object?: { readonly metadata: object }): void {
  const [digits] = parseManifest(readFileSync('manifests/validator.yaml', 'utf8'), '');
  const line = (table: string, one: { readonly metadata: object }) => ({
    table,
    object: { ...one, metadata: { namespace: 'default', ...one.metadata, resourceVersion: '1' } },
  });
  const lines = [line('models.murmuration.dev', digits!), ...(table ? [line(table, object!)] : [])];
  writeFileSync(file(), [{ format: 1, revision: 1 }, ...lines].map((one) => `${JSON.stringify(one)}\n`).join(''));
}

async function down(words: readonly string[] = [], answer?: string) {
  const prompt = { ask: async () => ({ line: answer! }), close: () => undefined };
  const io = fakeIo({ env: { MURMURATION_CACHE: home }, ...(answer && { openPrompt: () => prompt as never }) });
  const code = await run(['down', '--cluster', 'embedded', ...words], io);
  return { code, err: io.written.err(), isThere: existsSync(folder()) };
}

const own = { metadata: { name: 'risk' }, spec: { architecture: {}, data: { source: { upload: {} } } } };

describe('murmur down', () => {
  it('removes the demonstration without a question', async () => {
    store();
    expect(await down()).toMatchObject({ code: 0, isThere: false });
  });

  it.each([
    ['the Model risk', 'models.murmuration.dev', own],
    ['joint network risk', 'networks.murmuration.dev', { metadata: { name: 'risk' }, spec: { approved: ['ab'] } }],
    ['privacy budget', 'configmaps', { metadata: { name: PRIVACY_LEDGER } }],
    ['deleted Model risk', 'configmaps', { metadata: { name: 'any', labels: { [LABELS.keptModel]: 'risk' } } }],
    [
      'stake key of ward/flock-0',
      'validatornodes.murmuration.dev',
      { metadata: { name: 'flock-0', namespace: 'ward' }, status: { stake: { deposit: { state: 'Leaving' } } } },
    ],
  ])('names "%s" and removes nothing without a terminal, until it gets --yes', async (loss, table, object) => {
    store(table, object);
    expect(await down()).toMatchObject({ code: 2, err: expect.stringContaining(loss), isThere: true });
    expect(await down(['--yes'])).toMatchObject({ code: 0, isThere: false });
  });

  it('asks on a terminal', async () => {
    store('models.murmuration.dev', own);
    expect(await down([], 'no')).toMatchObject({ code: 1, isThere: true });
    expect(await down([], 'yes')).toMatchObject({ code: 0, isThere: false });
  });

  it('does not take a cluster that it cannot read for an empty one', async () => {
    writeFileSync(file(), '{"format":99,"revision":1}\n');
    expect(await down()).toMatchObject({ code: 2, err: expect.stringContaining('newer version'), isThere: true });
  });
});
