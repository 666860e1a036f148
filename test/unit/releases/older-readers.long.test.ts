import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isAfter, ModelSpec, requiredAfter, setFieldsOf } from '../../../src/api/index.ts';
import * as current from '../../../src/network/membership/charter-schemas.ts';
import { sampleSpecs } from '../api/spec-samples.ts';
import { folder } from '../validator/fixtures.ts';
import { hasHistory, unpack } from './sources.ts';

const data = { source: { configMap: { name: 'rows' } } };
const from = { url: 'https://models.test/manifest.cbor', sha256: 'a'.repeat(64) };
const SPECS = [
  ...sampleSpecs(),
  ModelSpec.parse({ data, architecture: { from, pretrained: { hub: 'birds/songs' } } }),
  { ...ModelSpec.parse({ data }), ofNewerCrd: true },
];

test.runIf(hasHistory()).each([
  ['0.1.0', 'overlay/charter-shapes.ts', 'modelsShape'],
  ['0.2.0', 'overlay/charter/charter-shapes.ts', 'modelsShape'],
  ['0.3.0', 'membership/charter-schemas.ts', 'modelsSchema'],
  ['0.4.0', 'membership/charter-schemas.ts', 'modelsSchema'],
  ['0.5.0', 'network/membership/charter-schemas.ts', 'modelsSchema'],
] as const)(
  'release %s reads from a charter the specs that the table of fields says',
  async (release, file, schema) => {
    const old = createRequire(import.meta.url)(join(await unpack(release, await folder()), file));
    // No envelope is read by 0.2.0 and not by 0.1.0. The status of the Model says so.
    const guarded = release === '0.1.0' ? '0.2.0' : release;
    for (const spec of SPECS) {
      const title = JSON.stringify(spec);
      const sent = current.encodedModels([{ uid: 'u', name: 'one', generation: 1, probeSeed: 1, spec }]);
      const { models, unreadable }: ReturnType<typeof current.readableModels> = old.readableModels(
        old[schema].parse(sent),
      );
      const isRefused = requiredAfter(guarded, spec).length > 0;
      // Release 0.1.0 also needs data.classes.
      if (release !== '0.1.0' || isRefused) expect(unreadable.length, title).toBe(isRefused ? 1 : 0);
      for (const { spec: read } of models) {
        const kept = setFieldsOf(read).map(({ at }) => at);
        const misdated = setFieldsOf(spec).filter(
          ({ at, field }) => kept.includes(at) === isAfter(field!.since, release),
        );
        expect(misdated, title).toEqual([]);
      }
      const isAnotherModel = spec.task === 'regression' || spec.architecture.keras !== undefined;
      if (isAnotherModel && isAfter('0.3.0', release)) expect(models, title).toEqual([]);
    }
  },
);

const member = {
  peerId: `12D3KooW${'a'.repeat(44)}`,
  name: 'web-0',
  stakeKey: '',
  weight: 0,
  notAfter: 0,
  addresses: [],
};
const server = { ...member, role: 'server', labels: { pool: 'web' } } as const;

test.runIf(hasHistory()).each([
  { release: '0.3.0', read: { ...member, role: 'user' } },
  { release: '0.4.0', read: server },
] as const)('release $release takes a server for a $read.role', async ({ release, read }) => {
  const old = createRequire(import.meta.url)(
    join(await unpack(release, await folder()), 'membership/charter-schemas.ts'),
  );
  const entries = old.membersSchema.parse(current.encodedMembers([server]));
  expect(release === '0.3.0' ? entries : old.decodedMembers(entries)).toEqual([read]);
});
