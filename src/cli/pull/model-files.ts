/** The files beside a version's weights: model.json for TensorFlow.js, and a record of what was verified. Pure. */
import type { Manifest } from '../../chunks/index.ts';
import { describeModel, layersModelOf } from '../../learning/index.ts';
import type { CharterModel } from '../../membership/index.ts';
import { type Certificate, showCertificate, type VotingSet } from '../../trust/index.ts';
import type { Input } from './agree-input.ts';
import type { Signer } from './check-certificate.ts';
import type { PulledFile } from './folder.ts';
import type { Authority } from './read-charter.ts';

/** File that describes a pulled folder: version, certificate and what they were checked against. */
export const METADATA_FILE = 'murmuration.json';
/** The manifest, which lists the chunks. The version's CID has its sha2-256. */
const manifestName = 'manifest.cbor';
const scalingName = 'group2-shard1of1.bin';
/** Describes rows and classes. */
const schemaName = 'schema.json';

/** A verified version and everything it was verified with. */
export interface PulledVersion {
  readonly namespace: string;
  readonly model: CharterModel;
  readonly version: string;
  readonly manifest: Manifest;
  readonly manifestBlock: Uint8Array;
  readonly certificate: Certificate;
  /** The voters of a certificate of version 2. */
  readonly votingSet?: VotingSet;
  readonly signers: readonly Signer[];
  readonly input: Input;
  readonly authority: Authority;
  readonly charterSeq: number;
  /** Release of this program. */
  readonly release: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Returns model.json and the other files beside the weights. @param shards files with the weights, in order
 * @throws ModelError when the current spec has no layers
 */
export function modelFiles(pulled: PulledVersion, shards: readonly string[]): readonly PulledFile[] {
  const { manifest, model, input, manifestBlock, release } = pulled;
  const { topology, scaling } = layersModelOf(describeModel(model.spec, input.input));
  const weights = (tensors: readonly { readonly name: string; readonly shape: readonly number[] }[]) =>
    tensors.map(({ name, shape }) => ({ name, shape, dtype: 'float32' }));
  const modelJson = {
    format: 'layers-model',
    generatedBy: `murmuration ${release}`,
    convertedBy: null,
    modelTopology: topology,
    weightsManifest: [
      { paths: shards, weights: weights(manifest.tensors) },
      ...(scaling.length === 0 ? [] : [{ paths: [scalingName], weights: weights(scaling) }]),
    ],
  };
  return [
    { name: 'model.json', content: json(modelJson) },
    ...(scaling.length === 0 ? [] : [{ name: scalingName, content: littleEndian(scaling) }]),
    { name: schemaName, content: json(schemaOf(input, model.spec.data.classes ?? 0)) },
    { name: manifestName, content: manifestBlock },
    { name: METADATA_FILE, content: json(metadataOf(pulled)) },
  ];
}

/** What a row consists of, and what the outputs mean. The names are left out if the data have none. */
function schemaOf({ input, schema }: Input, classes: number): object {
  const { columns = [], label, classes: names } = schema ?? {};
  return {
    apiVersion: 'murmuration.dev/schema/v1',
    ...(columns.length === 0 ? {} : { columns }),
    features: input.columns,
    ...(input.shape === undefined ? {} : { shape: input.shape }),
    scaling: input.scaling,
    ...(label === undefined ? {} : { label }),
    classes: names ?? Array.from({ length: classes }, (_, index) => String(index)),
  };
}

/** Describes the version and how it was verified, in enough detail to verify it again without the cluster. */
function metadataOf(pulled: PulledVersion): object {
  const { namespace, model, version, manifest, certificate, votingSet, signers, input, authority, charterSeq, now } =
    pulled;
  return {
    apiVersion: 'murmuration.dev/pulled/v1',
    model: { namespace, network: certificate.network, name: model.name, uid: model.uid, labels: model.labels ?? {} },
    version: {
      cid: version,
      updates: certificate.age,
      bytes: manifest.bytes,
      chunkBytes: manifest.chunkBytes,
      chunks: manifest.chunks.map(String),
    },
    certificate: showCertificate(certificate, votingSet),
    checkedAgainst: {
      authority: authority.peerId,
      authorityFrom: authority.from,
      charterSeq,
      quorum: model.spec.versions.quorum,
      minimumVoters: model.spec.versions.minimumVoters,
      validators: signers,
    },
    input: { ...input.input, from: input.from, agreed: input.agreed, asked: input.asked },
    pulledAt: new Date(now).toISOString(),
  };
}

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

function littleEndian(tensors: readonly { readonly data: Float32Array }[]): Uint8Array {
  const bytes = Buffer.alloc(tensors.reduce((sum, { data }) => sum + data.byteLength, 0));
  let offset = 0;
  for (const { data } of tensors) for (const value of data) offset = bytes.writeFloatLE(value, offset);
  return bytes;
}
