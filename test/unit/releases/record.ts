/**
 * Writes recorded/VERSION for the release that this checkout is: node test/unit/releases/record.ts
 * Run it once for each release. The files never change afterwards.
 */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { KINDS, ModelSpec } from '../../../src/api/index.ts';
import { releaseVersion } from '../../../src/client/folders.ts';
import {
  type Charter,
  encodeSignedCharter,
  generateIdentity,
  openCharter,
  signCharter,
} from '../../../src/network/membership/index.ts';
import { generateStakeKey, publicKeyOf } from '../../../src/network/trust/index.ts';
import { SPECS } from '../../fault/audits/specs.ts';
import { digestsOf, firstUpdate, storedSpec, type Written } from './observe.ts';

/** Larger cases test limits of size, and would make up most of the files. */
const MAX_CASE_CHARACTERS = 4000;

function write(name: string, rows: readonly object[]): void {
  const folder = join(import.meta.dirname, 'recorded', releaseVersion());
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name}.jsonl`), rows.map((row) => `${JSON.stringify(row)}\n`).join(''));
}

const manifests = globSync('manifests/**/*.yaml').flatMap((file): Written[] =>
  parseAllDocuments(readFileSync(file, 'utf8'))
    .map((document) => document.toJS())
    .filter((object) => object?.kind in KINDS)
    .map(({ kind, metadata, spec }) => ({ title: `${metadata.name} of ${file}`, kind, spec })),
);
const table = { source: { builtin: 'digits' } };
const own = { partition: 'own', schema: { columns: [{ name: 'age' }], classes: ['no', 'yes'] } };
const language = { task: 'generation', data: { source: { configMap: { name: 'rows', key: 'chats.jsonl' } } } };
const lora = { pretrained: { hub: 'test/llama', lora: { rank: 8 } } };
const code = { runtime: 'local' };
/** What neither the manifests nor the tables have. */
const models = Object.entries({
  'a language model with the defaults': { ...language, architecture: lora },
  'a table with adam': { data: table, learning: { optimizer: { name: 'adam' } } },
  'a table with the preset tabular': { data: table, architecture: { preset: 'tabular' } },
  'own data that gossip': { data: own },
  'own data in common rounds': { data: own, learning: { commonRounds: {} } },
  'own data with a secure sum': { data: own, learning: { commonRounds: {}, secureSum: true } },
  'code without common rounds': { data: { partition: 'own' }, code, learning: { earlyStopping: {} } },
  'code in common rounds': { data: { partition: 'own' }, code, learning: { commonRounds: {} } },
  'code that lists its choices': {
    data: { partition: 'own' },
    code,
    learning: { explicit: ['merge', 'fanout'], earlyStopping: { explicit: ['patience'] } },
    versions: { explicit: ['everyAge'] },
  },
  'a language model that lists its choices': {
    ...language,
    data: { ...language.data, split: { explicit: ['testRows'] } },
    architecture: lora,
    learning: { explicit: ['batchSize', 'localSteps'], optimizer: { explicit: ['learningRate'] } },
    versions: { explicit: ['everyAge'] },
  },
}).map(([title, spec]): Written => ({ title, kind: 'Model', spec }));
const tables = await Promise.all(globSync('test/apiserver/api/*.table.ts').map((file) => import(resolve(file))));
write(
  'specs',
  [...manifests, ...models, ...tables.flatMap((table) => Object.values<Written[]>(table).flat())]
    .map((written) => JSON.stringify({ ...written, says: undefined }))
    .filter((json) => json.length <= MAX_CASE_CHARACTERS)
    .map((json) => {
      const written: Written = JSON.parse(json);
      const stored = storedSpec(written);
      return { ...written, stored, digests: digestsOf(stored) };
    }),
);

const updates = [];
for (const [title, changes] of Object.entries(SPECS))
  updates.push({ title, changes, update: await firstUpdate(changes) });
write('updates', updates);

const [authority, { peerId }] = [await generateIdentity(), await generateIdentity()];
const stakeKey = publicKeyOf(generateStakeKey());
const alone: Charter = {
  network: 'default/default',
  seq: 1,
  issuedAt: 1_800_000_000,
  members: [{ peerId, name: 'flock-0', stakeKey, weight: 1, role: 'validator', notAfter: 0, addresses: [] }],
  models: manifests
    .filter((one) => one.kind === 'Model' && storedSpec(one) !== undefined)
    .map(({ spec }, at) => ({
      uid: `uid-${at}`,
      name: `model-${at}`,
      generation: 1,
      probeSeed: 7,
      spec: ModelSpec.parse(spec),
    })),
  placements: [{ model: 'uid-0', index: 0, of: 1, holders: [peerId] }],
};
const joint: Charter = { ...alone, joint: { id: 'a'.repeat(64), owner: 'north', number: 1, blocked: [] } };
const charters = Object.entries({ 'one owner': alone, 'a joint network': joint }).map(async ([title, charter]) => {
  const signed = await signCharter(charter, authority.key);
  return {
    title,
    authority: authority.peerId,
    file: Buffer.from(encodeSignedCharter(signed)).toString('base64'),
    charter: await openCharter(signed, { authority: authority.peerId, network: charter.network }),
  };
});
write('charters', await Promise.all(charters));
