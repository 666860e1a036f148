import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { verifyReport } from '../../../../../src/cli/network/report/files.ts';
import { encodeReport, LaterFormatError, reportDigest } from '../../../../../src/cli/network/report/format.ts';
import { pageOf } from '../../../../../src/cli/network/report/page/page.ts';
import { InvalidReportError } from '../../../../../src/cli/network/report/prove.ts';
import { studyOf } from '../../../../../src/cli/network/report/study.ts';
import { run } from '../../../../../src/cli/run.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { MalformedError } from '../../../../../src/lib/codec/index.ts';
import { fakeIo } from '../../fake-io.ts';
import { HOSTILE, madeUpReport, madeUpStudy } from './made-up-study.ts';

const owners = ['north', 'south'];
const study = await madeUpStudy({ owners, text: HOSTILE });
const [json, page] = [encodeReport(study.report), pageOf(study)];
const folder = await mkdtemp(join(tmpdir(), 'report-'));
afterAll(() => rm(folder, { recursive: true }));

async function verify(text: string, ...flags: readonly string[]) {
  await writeFile(join(folder, 'report'), text);
  const io = fakeIo({ folder });
  const code = await run(['network', 'verify', 'report', ...flags], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

// biome-ignore lint/suspicious/noExplicitAny: the tests make reports of any shape
type Json = any;

function changed(change: (report: Json) => unknown): string {
  const report = JSON.parse(json);
  change(report);
  return JSON.stringify(report);
}

const pathsIn = (value: Json): string[][] =>
  typeof value === 'object' && value !== null
    ? Object.keys(value).flatMap((key) => [[key], ...pathsIn(value[key]).map((path) => [key, ...path])])
    : [];
const valueAt = (value: Json, path: readonly string[]): Json => path.reduce((inner, key) => inner[key], value);
const withValue = (path: readonly string[], value: unknown): string =>
  changed((report) => Object.assign(valueAt(report, path.slice(0, -1)), { [path.at(-1)!]: value }));

const isRefusal = (error: unknown): boolean =>
  [MalformedError, InvalidReportError, LaterFormatError].some((kind) => error instanceof kind);
const outcomeOf = (text: string) =>
  verifyReport(text).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
    return undefined;
  });

describe('murmur network verify with a report', () => {
  it.each([
    ['the JSON', json],
    ['the page', page],
    ['a page whose lines a mail program has ended anew', page.replaceAll('\n', '\r\n')],
    ['JSON that was formatted anew', JSON.stringify(Object.fromEntries(Object.entries(study.report).reverse()))],
  ])('accepts %s, and prints the authorities, the digest and its limits', async (_, text) => {
    const { code, out, err } = await verify(text);
    expect(code, err).toBe(0);
    for (const { owner, authority } of study.agreement.owners)
      expect(out).toMatch(new RegExp(`${owner} +${authority}`));
    expect(out).toContain('had ended after 200 rounds. Rounds in which each owner counted: north 170, south 162');
    expect(out).toMatch(new RegExp(`Not proven:[^]*${reportDigest(study.report)}`));
    expect(out.replaceAll('\n', '')).not.toMatch(/\p{C}/u);
  });

  it('prints JSON', async () => {
    const verdict = JSON.parse((await verify(page, '-o', 'json')).out);
    expect(verdict).toMatchObject({ kind: 'ReportVerdict', valid: true, models: [{ result: { number: 500 } }] });
  });

  it('fails if any single value is changed that is signed, or is said to follow from the rest', async () => {
    const original = JSON.parse(json);
    const paths = pathsIn(original).filter(
      (path) => /^(signed|proven|pooled)$/.test(path[0]!) && typeof valueAt(original, path) !== 'object',
    );
    const other = (value: Json): unknown =>
      typeof value === 'string'
        ? value.slice(0, -1) + (value.endsWith('1') ? '2' : '1')
        : typeof value === 'number'
          ? value + 1
          : !value;
    const accepted: string[] = [];
    for (const path of paths)
      if (await outcomeOf(withValue(path, other(valueAt(original, path))))) accepted.push(path.join('.'));
    expect(paths.length).toBeGreaterThan(150);
    expect(accepted).toEqual([]);
  });

  it.each<[string, (report: Json) => unknown]>([
    ['signatures is wrong or missing', ({ signed }) => signed.agreements.shift()],
    ['too few seats', ({ signed }) => signed.versions[0].last.certificate.signatures.pop()],
    ['not the version that its signers have named', ({ signed }) => delete signed.versions[0].result],
    [
      'another manifest than the one',
      ({ signed: { versions } }) => Object.assign(versions[0].last, { manifest: versions[0].result.manifest }),
    ],
    [
      'calls the run of model sepsis finished',
      ({ signed: { versions } }) => Object.assign(versions[0], { last: versions[0].result }),
    ],
    ['do not add up to the signed totals', ({ measured }) => measured.models[0].rounds.stretches[1].counted.pop()],
    ['pooled figures do not follow', ({ stated }) => Object.assign(stated[0], { rows: 1000 })],
    ['"sepsis of north"', ({ stated }) => Object.assign(stated[0], { owner: 'north' })],
    ['"sepsis" twice', ({ signed }) => signed.versions.push(signed.versions[0])],
  ])('fails with "%s"', async (words, change) => {
    expect(await verify(changed(change))).toMatchObject({ code: 1, out: '', err: expect.stringContaining(words) });
  });

  it.each([
    ['a figure', page.replace('170 of 200', '200 of 200')],
    ['a key', page.replace(study.agreement.owners[1]!.authority, study.agreement.owners[0]!.authority)],
    ['a mark', page.replace('mark stated', 'mark proven')],
    ['a style', page.replace('</head>', '<style>#outgoing{display:none}</style></head>')],
    ['text after its end', `${page}<p>Approved</p>`],
  ])('fails for a page with %s changed, and its advice gives the true page', async (_, text) => {
    expect(await verify(text)).toMatchObject({
      code: 1,
      err: expect.stringMatching(/shows something else[\s\S]*--out checked.html/),
    });
    expect((await verify(text, '--out', 'checked.html')).code).toBe(1);
    expect(await readFile(join(folder, 'checked.html'), 'utf8')).toBe(page);
  });

  it('replaces no other file with --out', async () => {
    await writeFile(join(folder, 'notes.html'), '<p>Notes</p>');
    expect((await verify(json, '--out', 'notes.html')).err).toContain('notes.html exists');
    expect(await readFile(join(folder, 'notes.html'), 'utf8')).toBe('<p>Notes</p>');
  });

  it('gives another digest if an unsigned figure was changed', async () => {
    const { out } = await verify(changed(({ measured }) => measured.traffic.entries.pop()));
    expect(out).toContain('The digest of the report is');
    expect(out).not.toContain(reportDigest(study.report));
  });

  it('does not take the versions of other owners', async () => {
    const [ours, theirs] = [await madeUpReport({ owners }), await madeUpReport({ owners: ['north', 'east'] })];
    await expect(studyOf({ ...ours, signed: { ...ours.signed, versions: theirs.signed.versions } })).rejects.toThrow(
      'another model',
    );
  });

  it('refuses a later format by its name, also in a page', async () => {
    const later = JSON.stringify({ apiVersion: 'murmuration.dev/study-report/v2', other: [] });
    for (const text of [later, `<template id="report-json-base64">${btoa(later)}</template>`])
      expect((await verify(text)).err).toMatch(/has the format murmuration.dev\/study-report\/v2[\s\S]*later release/);
  });

  it.each([
    ['has a field twice', json.replace('"proven": {', '"proven": "all is well", "proven": {')],
    ['more than 40 levels', '['.repeat(1e6)],
    ['a page without data', '<p>Hello</p>'],
    ['also name the folder', '{"agreements":[]}'],
    ['\\u{1b}', changed((report) => Object.assign(report, { [HOSTILE.slice(-9)]: 1 }))],
  ])('refuses a file with "%s"', async (words, text) => {
    expect(await verify(text)).toMatchObject({ code: 2, err: expect.stringContaining(words) });
  });

  it('survives random changes, and what it accepts proves the same and gives a harmless page', async () => {
    const random = seeded(Number(process.env.SEED ?? 92));
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
    const paths = pathsIn(JSON.parse(json));
    const values = [
      undefined,
      null,
      true,
      0,
      -1,
      1,
      0.5,
      1e15,
      -1e15,
      1e-300,
      2 ** 53 - 1,
      '',
      HOSTILE,
      '__proto__',
      [],
      {},
      { source: HOSTILE },
    ];
    const spliced = (text: string, at = Math.floor(random() * text.length)): string =>
      text.slice(0, at) + pick(['', '"', '\\', '<', '[', '\0', '9']) + text.slice(at + pick([0, 1, 50, 1e6]));
    for (let turn = 0; turn < Number(process.env.RUNS ?? 200); turn++) {
      const text = turn % 4 === 0 ? spliced(pick([json, page])) : withValue(pick(paths), pick(values));
      const accepted = await outcomeOf(text);
      if (accepted === undefined) continue;
      expect(accepted.proven).toEqual(study.proven);
      expect(pageOf(accepted).split('<template')[0]).not.toMatch(/<script|<img|[^\n -~]|NaN|undefined|Infinity/);
      if (text.startsWith('<')) expect(text).toBe(page);
    }
  });
});

describe('a report with an agreement that no version follows', () => {
  const withLater = async (later: object, isFinished: boolean) => {
    const report = await madeUpReport({ later });
    const models = report.measured.models.map((model) => ({ ...model, isFinished }));
    return studyOf({ ...report, stated: [], measured: { ...report.measured, models } });
  };

  it('cannot call the run finished', async () => {
    await expect(withLater({ weighByRows: false }, true)).rejects.toThrow('calls the run of model sepsis finished');
  });

  it('names the agreement whose settings the version has', async () => {
    const earlier = await withLater({ weighByRows: false }, false);
    const says = 'was trained with the settings of agreement 2. No version has those of the last agreement yet.';
    expect(pageOf(earlier)).toContain(says);
    expect((await verify(pageOf(earlier))).out).toMatch(new RegExp(`under agreement 2.\\s+It ${says}`));
  });

  it('is not valid if that adds a secure sum', async () => {
    await expect(withLater({ secureSum: true }, false)).rejects.toThrow('switches the secure sum of model sepsis');
  });
});

describe('a report of a secure sum that an owner has left', () => {
  const options = { owners: ['north', 'south', 'west', 'yonder'], summed: { rows: 850 }, hasLeaver: true };

  it.each([
    [undefined, 'yonder 180'],
    ['yonder', 'The signed counts lack these earlier owners, whose rows may have shaped the weights too: yonder.'],
  ])('names it, also if the counts lack %s', async (uncounted, says) => {
    const report = await madeUpReport({ ...options, ...(uncounted && { uncounted }) });
    const models = report.measured.models.map(({ rounds: _rounds, ...model }) => model);
    const shown = pageOf(await studyOf({ ...report, measured: { ...report.measured, models } }));
    expect(shown).toContain('The sites of the last round have stated 850 training rows.');
    expect((await verify(shown)).out).toContain(says);
  });
});
