import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fieldAt, ModelSpec } from '../../../src/api/index.ts';
import {
  type Charter,
  decodeSignedCharter,
  generateIdentity,
  openCharter,
  signCharter,
} from '../../../src/network/membership/index.ts';
import type { SpecChanges } from '../../fault/audits/machine.ts';
import { digestsOf, firstUpdate, storedSpec, type Written } from './observe.ts';
import { withoutRemovedFields } from './recorded.ts';

/** It has needed common rounds, which it now gets without naming them. */
const isPrivateCode = (spec: unknown): boolean => ['code', 'learning.privacy'].every((path) => fieldAt(spec, path));

const RECORDED = join(import.meta.dirname, 'recorded');

describe.each(readdirSync(RECORDED))('as in release %s', (release) => {
  const read = <T>(name: string): readonly (T & { readonly title: string })[] =>
    readFileSync(join(RECORDED, release, `${name}.jsonl`), 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
  const specs = read<Written & { readonly stored?: unknown; readonly digests?: object }>('specs');
  const accepted = specs.filter(({ stored }) => stored !== undefined);

  test('the same specs are accepted and refused', () => {
    const changed = specs.filter((one) => (storedSpec(one) === undefined) !== (one.stored === undefined));
    // LoRA with privacy is accepted since 0.4.0, the restore of an adapter since 0.5.0, and a Service for code since 0.7.0.
    const acceptedLater = /^with privacy and .*"lora"|^that restores an adapter$|^with code and a Service$/;
    // Its field is removed.
    const acceptedWithoutField = 'with clip: curvature and rounds';
    expect(
      changed.filter(
        ({ title, spec, stored }) =>
          stored || !(acceptedLater.test(title) || title === acceptedWithoutField || isPrivateCode(spec)),
      ),
    ).toEqual([]);
  });

  test('manifests of other kinds than Model get the same defaults', () => {
    for (const one of accepted.filter(({ kind }) => kind !== 'Model'))
      expect(storedSpec(one), one.title).toEqual(one.stored);
  });

  test('stored objects keep their settings and digests', () => {
    for (const { title, kind, stored, digests } of accepted) {
      expect(kind === 'Model' ? ModelSpec.parse(stored) : storedSpec({ title, kind, spec: stored }), title).toEqual(
        withoutRemovedFields(stored),
      );
      expect(digestsOf(stored), title).toEqual(digests);
    }
  });

  test.each(read<{ readonly changes: SpecChanges; readonly update: object }>('updates'))(
    'an audited update has the same terms and result: $title',
    async ({ changes, update }) => {
      expect(await firstUpdate(changes)).toEqual(update);
    },
  );

  test.each(read<{ readonly authority: string; readonly file: string; readonly charter: Charter }>('charters'))(
    'the charter of $title is read and written in the same way',
    async ({ authority, file, charter }) => {
      const signed = decodeSignedCharter(Uint8Array.from(Buffer.from(file, 'base64')));
      expect(await openCharter(signed, { authority, network: charter.network })).toEqual(charter);
      // The root has the CIDs of all blocks.
      const { root } = await signCharter(charter, (await generateIdentity()).key);
      expect([...root]).toEqual([...signed.root]);
    },
  );
});
