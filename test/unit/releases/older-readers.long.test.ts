import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isAfter, ModelSpec, requiredAfter, setFieldsOf } from '../../../src/api/index.ts';
import * as current from '../../../src/network/membership/charter-schemas.ts';
import { sampleSpecs } from '../api/spec-samples.ts';
import { folder } from '../validator/fixtures.ts';
import { hasHistory, PREVIOUS, unpack } from './sources.ts';

const data = { source: { configMap: { name: 'rows' } } };
const from = { url: 'https://models.test/manifest.cbor', sha256: 'a'.repeat(64) };
const SPECS = [
  ...sampleSpecs(),
  ModelSpec.parse({ data, architecture: { from, pretrained: { hub: 'birds/songs' } } }),
  { ...ModelSpec.parse({ data }), ofNewerCrd: true },
];

const schemasOfLastRelease = async (): Promise<typeof current> =>
  createRequire(import.meta.url)(join(await unpack(await folder()), 'network/membership/charter-schemas.ts'));

test.runIf(hasHistory())('the last release reads from a charter the specs that the table of fields says', async () => {
  const old = await schemasOfLastRelease();
  for (const spec of SPECS) {
    const title = JSON.stringify(spec);
    const sent = current.encodedModels([{ uid: 'u', name: 'one', generation: 1, probeSeed: 1, spec }]);
    const { models, unreadable } = old.readableModels(old.modelsSchema.parse(sent));
    expect(unreadable.length, title).toBe(requiredAfter(PREVIOUS, spec).length > 0 ? 1 : 0);
    for (const { spec: read } of models) {
      const kept = setFieldsOf(read).map(({ at }) => at);
      const misdated = setFieldsOf(spec).filter(
        ({ at, field }) => kept.includes(at) === isAfter(field!.since, PREVIOUS),
      );
      expect(misdated, title).toEqual([]);
    }
  }
});

test.runIf(hasHistory())('the last release knows a server in a charter', async () => {
  const old = await schemasOfLastRelease();
  const keys = { peerId: `12D3KooW${'a'.repeat(44)}`, stakeKey: '', weight: 0, notAfter: 0 };
  const server = { ...keys, name: 'web-0', addresses: [], role: 'server', labels: { pool: 'web' } } as const;
  expect(old.decodedMembers(old.membersSchema.parse(current.encodedMembers([server])))).toEqual([server]);
});
