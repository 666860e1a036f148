import { CHARTER_FILE, SET_FILE } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import type { ConfigMap } from '../../lib/kube/index.ts';
import {
  type Charter,
  decodeSignedCharter,
  encodeSignedCharter,
  openCharter,
  type SignedCharter,
} from '../../network/membership/index.ts';
import { encodeVotingSet, type VotingSet, votingSetWith } from '../../network/trust/index.ts';
import { charterLabels, names } from '../labels.ts';
import { withNewerModels } from './newer-models.ts';
import type { PublishedCharter } from './overlays.ts';
import { contentDigest } from './plan.ts';

/** Annotation with the number of the charter. It is needed if the charter itself cannot be read. */
export const CHARTER_SEQ = 'murmuration.dev/charter-seq';
/** Annotation with a digest of the charter's content, without number and date. */
export const CHARTER_CONTENT = 'murmuration.dev/charter-content';

/** Whether a ConfigMap was made by an operator for a charter. */
export const isCharterRecord = ({ metadata }: ConfigMap): boolean =>
  Object.entries(charterLabels).every(([name, value]) => metadata.labels?.[name] === value);

/** The ConfigMap with a charter. It is written before the charter is sent to peers, and new pods read the charter from it. */
export function buildRecord(
  namespace: string,
  network: string,
  { signed, charter, sets }: PublishedCharter,
  resourceVersion: string | undefined,
): ConfigMap {
  const files = [...sets].map(([digest, set]) => [`${SET_FILE}${digest}`, encodeVotingSet(set)] as const);
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: names.charter(network),
      namespace,
      labels: { ...charterLabels },
      annotations: { [CHARTER_SEQ]: String(charter.seq), [CHARTER_CONTENT]: contentDigest(charter) },
      // An optimistic lock, so that two operators never write two charters with the same number.
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
    },
    binaryData: Object.fromEntries(
      [[CHARTER_FILE, encodeSignedCharter(signed)] as const, ...files].map(([name, bytes]) => [
        name,
        Buffer.from(bytes).toString('base64'),
      ]),
    ),
  };
}

/** The content of the ConfigMap: the number, and the charter if its signature is valid. */
export interface CharterRecord {
  readonly seq: number;
  readonly signed: SignedCharter | undefined;
  readonly charter: Charter | undefined;
  /** Digest of its content, from the annotation; undefined if the charter is damaged or has another signature. */
  readonly content: string | undefined;
  /** Voting sets that the charter names, by digest. */
  readonly sets: ReadonlyMap<string, VotingSet>;
}

const unreadable = { signed: undefined, charter: undefined, content: undefined, sets: new Map() } as const;

/** Cache by the ConfigMap, which is a new object after each change. */
const cache = new WeakMap<ConfigMap, { readonly authority: string; readonly record: Promise<CharterRecord> }>();

/** Reads the charter from its ConfigMap. The signature is checked once for each version of the ConfigMap. */
export function readRecord(
  record: ConfigMap | undefined,
  expected: { readonly authority: string; readonly network: string },
): Promise<CharterRecord> {
  if (record === undefined) return read(record, expected);
  const known = cache.get(record);
  if (known?.authority === expected.authority) return known.record;
  const fresh = read(record, expected);
  cache.set(record, { authority: expected.authority, record: fresh });
  return fresh;
}

/** Of a charter that is damaged or was signed by another key, only the number is returned. */
async function read(
  record: ConfigMap | undefined,
  expected: { readonly authority: string; readonly network: string },
): Promise<CharterRecord> {
  const annotated = Number(record?.metadata.annotations?.[CHARTER_SEQ] ?? 0);
  const seq = Number.isSafeInteger(annotated) && annotated > 0 ? annotated : 0;
  const file = record?.binaryData?.[CHARTER_FILE];
  if (file === undefined) return { seq, ...unreadable };
  try {
    const signed = decodeSignedCharter(Buffer.from(file, 'base64'));
    const charter = withNewerModels(await openCharter(signed, expected));
    return {
      seq: Math.max(seq, charter.seq),
      signed,
      charter,
      content: record?.metadata.annotations?.[CHARTER_CONTENT],
      sets: readSets(record?.binaryData),
    };
  } catch {
    // Whatever is wrong, the operator will write a new charter with a higher number.
    return { seq, ...unreadable };
  }
}

/** The voting sets beside a charter. Damaged ones are left out. */
function readSets(files: ConfigMap['binaryData']): ReadonlyMap<string, VotingSet> {
  const sets = new Map<string, VotingSet>();
  for (const [name, text] of Object.entries(files ?? {})) {
    if (!name.startsWith(SET_FILE)) continue;
    const digest = name.slice(SET_FILE.length);
    try {
      sets.set(digest, votingSetWith(digest, Buffer.from(text, 'base64')));
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
    }
  }
  return sets;
}
