import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec, viewOf } from '../../../../src/api/index.ts';
import { giveOwnData, type OwnDataOptions } from '../../../../src/client/upload/own-data.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { loadFiles } from '../../../../src/validator/learn/data/load-files.ts';
import { serveUploads } from '../../../../src/validator/uploads/routes.ts';
import { wantedUploads } from '../../../../src/validator/uploads/wanted.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { holder, signal, temporaryFolder } from '../../validator/uploads/holder.ts';

const ROWS = await readFile('samples/own-data/ward-a.csv', 'utf8');
const WITH_REFERENCE = { source: { builtin: 'digits' }, partition: 'own' };

async function validator(name: string) {
  const [one, http] = [await holder(), createServer()];
  serveUploads(http, one.store);
  onTestFinished(() => http.close());
  return { ...one, name, port: Number(new URL(await http.listen({ host: '127.0.0.1', port: 0 })).port) };
}

/** Two validators, whose charter follows one Model at once. */
async function network(data: object = WITH_REFERENCE, { knowsMapping = true, learning = {} } = {}) {
  const [east, west] = [await validator('east'), await validator('west')];
  const all = [east, west];
  const folder = await temporaryFolder();
  const model = { uid: 'u', name: 'm', generation: 1, probeSeed: 1, spec: TrainingSpec.parse({ data, learning }) };
  const charter = { members: all.map(({ name }) => ({ name, peerId: name })), models: [model] } as unknown as Charter;
  const get = async () => ({ metadata: { name: 'm' }, spec: model.spec, status: { commonRounds: { round: 1 } } });
  const patch = (_kind: unknown, _key: unknown, { spec }: { spec: TrainingSpec }, { dryRun = false }) => {
    if (dryRun) return { spec: knowsMapping ? spec : {} };
    model.spec = TrainingSpec.parse({ data: { ...data, ownFiles: spec.data.ownFiles ?? undefined }, learning });
    for (const { store, name } of all) store.follow(wantedUploads(charter, name), true);
    return get();
  };
  const items = all.map(({ name }) => ({
    metadata: { name },
    spec: { network: 'default' },
    status: { podName: name },
  }));
  const connection = {
    client: { get, patch, list: async () => ({ items }), serverTime: (at: number) => at },
    tunnels: { to: async (pod: string) => all.find(({ name }) => name === pod)!.port },
  } as unknown as OwnDataOptions['connection'];
  const notes: string[] = [];
  const note = (line: string) => void notes.push(line);
  const io = { env: { MURMURATION_CACHE: folder }, folder, now: () => 0, wait: async () => {}, note };
  return {
    ...{ east, west, model, notes },
    async give(rows: string | Buffer, options: Partial<OwnDataOptions> = {}, until = signal) {
      await writeFile(path.join(folder, 'rows.csv'), rows);
      return giveOwnData(
        { connection, model: 'm', node: 'west', file: 'rows.csv', ...options },
        { ...io, signal: until },
      );
    },
    /** What west reads for the Model. Its ValidatorNode has a file too. */
    async read() {
      const ofNode = { ownData: 'samples/own-data/ward-b.csv', ownReading: { label: 'last' } };
      const options = { ...ofNode, name: 'west', mounts: folder, env: {}, uploads: west.open };
      const { data: first, ownData = first, ownReading } = await loadFiles(model, options, signal);
      return { rows: Buffer.from(ownData as Uint8Array).toString(), ...ownReading };
    },
  };
}

describe('a private table', () => {
  const learning = { privacy: { epsilon: '3' } };
  const USUAL = { separator: 'comma', decimal: 'point', encoding: 'utf-8', header: 'present' };

  it('gets the usual dialect in writing, which later rows cannot change', async () => {
    const { give, read, notes } = await network(WITH_REFERENCE, { learning });
    await give('dose,label\n"1,250",0\n"2,500",1\n');
    expect((await read()).dialect).toEqual(USUAL);
    await give('dose,label\n"1,250",0\n"2,500",1\n"3,5",1\n');
    expect((await read()).dialect).toEqual(USUAL);
    expect(notes.filter((note) => note.includes('--dialect'))).toEqual([
      expect.stringContaining('read with --dialect separator=comma decimal=point encoding=utf-8 header=present'),
    ]);
  });

  it.each([
    ['dose;ward;label\n1,5;Süd;0\n2,5;Nord;1\n', { separator: 'semicolon', decimal: 'comma' }],
    [Buffer.from('dose,ward,label\n1.5,Süd,0\n2.5,Nord,1\n', 'latin1'), { encoding: 'windows-1252' }],
  ])('is not replaced by an export in another dialect, until its owner states it', async (later, changed) => {
    const { give, read } = await network(WITH_REFERENCE, { learning });
    const first = 'dose,ward,label\n1.5,Süd,0\n2.5,Nord,1\n';
    await give(first);
    const refusal = await give(later).catch((error) => error);
    expect((await read()).rows).toBe(first);
    const [advised, anyway] = [refusal.message, refusal.fix].map((text) => {
      const [, flag = ''] = /--dialect ([^,]*)/.exec(text) ?? [];
      return Object.fromEntries(flag.split(' ').map((pair) => pair.split('=')));
    });
    for (const dialect of [anyway, advised]) await give(later, { reading: { dialect } });
    expect([anyway, (await read()).dialect]).toEqual([USUAL, { ...USUAL, ...changed }]);
  });

  it('gets an unusual dialect only from its owner, who is told the flag', async () => {
    const { give, read, notes } = await network(WITH_REFERENCE, { learning });
    const rows = '1,5;0\n2,5;1\n';
    await give(rows);
    expect((await read()).dialect).toEqual({ encoding: 'utf-8' });
    const [, flag = ''] = /^! .* --dialect (.*?),/.exec(notes.splice(0)[0]!) ?? [];
    await give(rows, { reading: { dialect: Object.fromEntries(flag.split(' ').map((pair) => pair.split('='))) } });
    expect((await read()).dialect).toEqual({ ...USUAL, separator: 'semicolon', decimal: 'comma', header: 'absent' });
    expect(notes.filter((note) => note.startsWith('!'))).toEqual([]);
  });
});

describe('own data for a Model', () => {
  it('replace those of a secure sum only with --yes', async () => {
    const { give, read } = await network(WITH_REFERENCE, { learning: { commonRounds: {}, secureSum: true } });
    const more = `${ROWS}${ROWS.trim().split('\n').at(-1)}\n`;
    await give(ROWS);
    await give(ROWS);
    await expect(give(more)).rejects.toThrow('does not hide a change of your rows');
    expect((await read()).rows).toBe(ROWS);
    await give(more, { yes: true });
    expect((await read()).rows).toBe(more);
  });

  it('reach one validator, which prefers them to those of its ValidatorNode and passes them to nobody', async () => {
    const { give, read, east, west } = await network();
    await give(ROWS);
    expect(await read()).toEqual({ rows: ROWS });
    expect([east.store.wanted, east.blocks.names()]).toEqual([[], []]);
    expect(await Promise.all(west.blocks.names().map((name) => west.store.readShared(name)))).toEqual([
      undefined,
      undefined,
    ]);
  });

  it('have another CID for each validator and each sender, and are not sent twice', async () => {
    const [one, other] = [await network(), await network()];
    await one.give(ROWS);
    await one.give(ROWS, { node: 'east' });
    await other.give(ROWS);
    const { spec } = one.model;
    expect(new Set([...spec.data.ownFiles!, ...other.model.spec.data.ownFiles!].map(({ cid }) => cid)).size).toBe(3);
    expect(await one.give(ROWS)).toEqual({ sentBytes: 0 });
    expect(one.model.spec).toBe(spec);
  });

  it('are replaced by a new export, which is read like the last one, unless it is interrupted', async () => {
    const { give, read } = await network();
    await give('first', { reading: { label: 'result' } });
    await give('second');
    const abort = new AbortController();
    await expect(give('third', { onProgress: () => abort.abort() }, abort.signal)).rejects.toThrow(/aborted/);
    expect(await read()).toEqual({ rows: 'second', label: 'result' });
  });

  it('keep the file of another run when one is interrupted', async () => {
    const { give, model } = await network();
    const abort = new AbortController();
    const ownFiles = [{ node: 'west', cid: `bafyrei${'a'.repeat(52)}` }];
    const onProgress = () => {
      model.spec = TrainingSpec.parse({ data: { ...WITH_REFERENCE, ownFiles } });
      abort.abort();
    };
    await expect(give(ROWS, { onProgress }, abort.signal)).rejects.toThrow(/aborted/);
    expect(model.spec.data.ownFiles).toEqual(ownFiles);
  });

  it('are not sent if they do not fit the schema', async () => {
    const schema = { columns: [{ name: 'weight' }], classes: ['home', 'admitted'] };
    const { give, model } = await network({ partition: 'own', label: 'outcome', schema });
    await expect(give(ROWS)).rejects.toThrow(/weight/);
    expect(model.spec.data.ownFiles).toBeUndefined();
  });

  it('keep their mapping for a new export, until it is removed', async () => {
    const { give, read } = await network();
    const mapping = { columns: [{ name: 'age', factor: '12' }] };
    await give('first', { reading: { mapping } });
    await give('second', { reading: { mapping: undefined } });
    expect(await read()).toEqual({ rows: 'second', mapping });
    await give('second', { reading: { mapping: {} } });
    expect(await read()).toEqual({ rows: 'second' });
  });

  it('are not read once the Model has lost their mapping, until they are sent again', async () => {
    const { give, read, model } = await network();
    const mapping = { columns: [{ name: 'age', factor: '12' }] };
    await give('first', { reading: { mapping } });
    const ownFiles = model.spec.data.ownFiles?.map(({ node, cid }) => ({ node, cid }));
    model.spec = TrainingSpec.parse({ data: { ...WITH_REFERENCE, ownFiles } });
    await expect(read()).rejects.toThrow('again with murmur own-data and all flags of its mapping');
    await give('first', { reading: { mapping } });
    expect(await read()).toEqual({ rows: 'first', mapping });
  });

  it('are not named in the Model if its CRD would drop their mapping', async () => {
    const { give, model } = await network(WITH_REFERENCE, { knowsMapping: false });
    await expect(give(ROWS, { reading: { mapping: { header: ['a'] } } })).rejects.toThrow('data.ownFiles.mapping');
    expect(model.spec.data.ownFiles).toBeUndefined();
  });

  it('are not sent if they have fewer rows than data.minRows', async () => {
    const { give, model } = await network({ ...WITH_REFERENCE, minRows: 100_000 });
    await expect(give(ROWS)).rejects.toThrow('data.minRows is 100000');
    expect(model.spec.data.ownFiles).toBeUndefined();
  });

  it('are refused if its validators share their data', async () => {
    const { give } = await network({ source: { builtin: 'digits' } });
    await expect(give(ROWS)).rejects.toThrow('The Model m does not train on own data.');
  });

  it('stay on the Model of an agreement, and are in nothing that other owners see', async () => {
    const { give, model } = await network();
    await give(ROWS, { reading: { dialect: { decimal: 'comma' }, mapping: { header: ['a'] } } });
    const agreed = agreedSpecOf(model.spec).spec;
    expect(withLocalFields(agreed, model.spec).data?.ownFiles).toEqual(model.spec.data.ownFiles);
    const views = (['training', 'validation', 'audit', 'evidence'] as const).map((view) => viewOf(model.spec, view));
    expect(JSON.stringify([agreed, views])).not.toContain('ownFiles');
  });
});
