/** A Model with code in a charter, without an operator. */
import { createHash, randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../src/api/index.ts';
import type { Snapshot } from '../../src/ml/learning/index.ts';
import { assemble, decodeManifest } from '../../src/network/chunks/index.ts';
import type { CharterModel, Member } from '../../src/network/membership/index.ts';
import { codeAddress } from '../../src/validator/code/server.ts';

/** The fields that differ from those of a Model that `murmur train` writes. */
export interface CodeSpec {
  readonly code: object;
  readonly learning?: object;
  readonly versions?: object;
}

/** @param folder where the token of its pods is written */
export async function codeModel(
  name: string,
  seed: number,
  folder: string,
  { code, ...fields }: CodeSpec,
): Promise<{ readonly model: CharterModel; readonly tokenFile: string }> {
  const [token, tokenFile] = [randomUUID(), join(folder, 'token')];
  await writeFile(tokenFile, token);
  const written = {
    ...fields,
    code: { runtime: 'local', ...code },
    serving: { version: 'best', gate: {} },
  };
  const model = {
    ...{ uid: `seed-${seed}`, name, generation: 1, probeSeed: seed },
    spec: TrainingSpec.parse(completeSpec(WrittenSpec.parse(written))),
    code: { tokenDigest: createHash('sha256').update(token).digest('hex') },
  };
  return { model, tokenFile };
}

/** Where the training pod of a validator finds it. */
export const podUrlOf = ({ addresses: [address = ''] }: Member): string =>
  `http://127.0.0.1:${codeAddress(address).port}`;

/** Downloads a version from a validator. Rejects if it lacks a block. */
export async function tensorsOfVersion(blocksUrl: string | undefined, version: string): Promise<Snapshot> {
  const block = async (cid: unknown): Promise<Uint8Array> => {
    const response = await fetch(`${blocksUrl}/ipfs/${cid}?format=raw`);
    if (!response.ok) throw new Error(`the validator has answered ${response.status} for the block ${cid}`);
    return response.bytes();
  };
  const manifest = decodeManifest(await block(version));
  return { age: manifest.age, tensors: await assemble(manifest, block) };
}
