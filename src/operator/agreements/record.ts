import { createHmac } from 'node:crypto';
import { AGREEMENTS_FILE, LABELS } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { ConfigMap, controllerOf, type Existing, ownerReference, type Stores } from '../../lib/kube/index.ts';
import {
  agreementDigest,
  decodeAgreements,
  encodeAgreements,
  mergeAgreements,
  resolveAgreements,
  type SignedAgreement,
} from '../../network/joint/index.ts';
import type { Network } from '../kinds.ts';
import { managed, names } from '../labels.ts';
import type { Authority } from '../network/authority-keeper.ts';
import type { Succession } from './hand-over.ts';

/** Labels of the ConfigMaps with the agreements of joint networks. */
export const agreementsLabels = { ...managed, 'app.kubernetes.io/component': 'agreements' } as const;

export const watchedAgreements = { selector: { labels: agreementsLabels } };

export const storedAgreements = (stores: Stores, namespace: string, network: string): Existing<ConfigMap> | undefined =>
  stores.of(ConfigMap, watchedAgreements.selector).get({ namespace, name: names.agreements(network) });

/**
 * Annotation that says that a joint network belongs to this namespace and network. One authority signs for all namespaces, so without it
 * a copy of the file would let another namespace sign in our name.
 */
const SEAL = 'murmuration.dev/seal';

/** Annotation with the digest of an agreement that is being handed over, and the end of that in unix ms. */
const HAND_OVER = 'murmuration.dev/hand-over';

/** The agreements of a network, with verified signatures. */
export interface AgreementRecord extends Succession {
  readonly list: readonly SignedAgreement[];
  /** The operator has seen this network hold the key of a seat that the agreements give to our authority. */
  readonly isSealed: boolean;
}

export const recordOf = (list: readonly SignedAgreement[], isSealed: boolean): AgreementRecord => ({
  list,
  resolved: resolveAgreements(list),
  isSealed,
});

const EMPTY: AgreementRecord = { list: [], resolved: { chain: [], pending: [] }, isSealed: false };

const sealOf = ({ authorityKey }: Authority, { metadata }: Pick<ConfigMap, 'metadata'>, id: string): string =>
  createHmac('sha256', authorityKey)
    .update(`murmuration/seal/1\0${metadata.namespace}/${metadata.name}\0${id}`)
    .digest('hex');

/** The ConfigMap with a record. It is written before a signature is sent to anyone. */
export function buildAgreements(network: Existing<Network>, record: AgreementRecord, authority: Authority): ConfigMap {
  const { name, namespace = '' } = network.metadata;
  const metadata = { name: names.agreements(name), namespace };
  const { id } = record.resolved;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      ...metadata,
      labels: { ...agreementsLabels, [LABELS.network]: name },
      annotations: {
        [SEAL]: record.isSealed && id !== undefined ? sealOf(authority, { metadata }, id) : 'none',
        [HAND_OVER]: record.handOver === undefined ? 'none' : `${record.handOver.digest} ${record.handOver.until}`,
      },
      ownerReferences: [ownerReference(network)],
    },
    data: { [AGREEMENTS_FILE]: encodeAgreements(record.list) },
  };
}

/** The agreements in a text, or why it has none. */
export function tryDecode(text: string): readonly SignedAgreement[] | MalformedError {
  try {
    return decodeAgreements(text);
  } catch (error) {
    if (error instanceof MalformedError) return error;
    throw error;
  }
}

/** Cache by the ConfigMap, which is a new object after each change. */
const cache = new WeakMap<ConfigMap, { readonly authority: string; readonly record: Promise<AgreementRecord> }>();

/**
 * Reads the record of a Network. Its signatures are checked once for each version of the ConfigMap, since others can write ConfigMaps too.
 * That of an earlier Network with the same name counts only if this one approves something in it, as after a restore from a backup.
 */
export async function readAgreements(
  present: ConfigMap | undefined,
  network: Network | undefined,
  authority: Authority,
): Promise<AgreementRecord> {
  if (present === undefined || network === undefined) return EMPTY;
  let known = cache.get(present);
  if (known?.authority !== authority.peerId) {
    known = { authority: authority.peerId, record: read(present, authority) };
    cache.set(present, known);
  }
  const record = await known.record;
  const isOwn = (controllerOf(present)?.uid ?? network.metadata.uid) === network.metadata.uid;
  const isApproved = ({ agreement }: SignedAgreement) => network.spec.approved?.includes(agreementDigest(agreement));
  return isOwn || record.list.some(isApproved) ? record : EMPTY;
}

async function read(present: ConfigMap, authority: Authority): Promise<AgreementRecord> {
  const decoded = tryDecode(present.data?.[AGREEMENTS_FILE] ?? '');
  // A damaged record is filled again from the spec and by the other owners.
  if (decoded instanceof MalformedError) return EMPTY;
  const record = recordOf(await mergeAgreements(decoded), false);
  const { id } = record.resolved;
  const [digest = '', until] = present.metadata.annotations?.[HAND_OVER]?.split(' ') ?? [];
  return {
    ...record,
    handOver: until === undefined ? undefined : { digest, until: Number(until) },
    isSealed: id !== undefined && present.metadata.annotations?.[SEAL] === sealOf(authority, present, id),
  };
}
