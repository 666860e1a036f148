import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Described } from '../../../../src/client/pull/describe-version.ts';
import type { ModelInput, NamedTensor } from '../../../../src/ml/learning/index.ts';
import { type BuiltVersion, buildVersion, type Provenance } from '../../../../src/network/chunks/index.ts';
import {
  type CharterModel,
  encodeSignedCharter,
  generateIdentity,
  type Member,
  signCharter,
} from '../../../../src/network/membership/index.ts';
import { type Certificate, showCertificate } from '../../../../src/network/trust/index.ts';
import { certify, member, type Staker, staker } from '../../validator/fixtures.ts';
import { digits } from '../../validator/flock.ts';
import { FakeApiServer } from '../fake-api-server.ts';

export const DIGESTS = { spec: 'a'.repeat(64), data: 'b'.repeat(64), validation: 'c'.repeat(64) };

export interface VersionOptions extends Partial<Pick<Provenance, 'updates' | 'validationLoss'>> {
  readonly age: number;
  readonly tensors: readonly NamedTensor[];
  /** Absent: the manifest has format 1. */
  readonly description?: Described['description'];
  /** An earlier version that is better. */
  readonly best?: BuiltVersion;
  /** `former`: validators that have left. `nobody`: there is no certificate. */
  readonly signedBy?: 'members' | 'former' | 'nobody';
}

/** A cluster whose one running validator answers with the versions that a test has stored, and does not train. */
export class StoredModel implements AsyncDisposable {
  cluster!: FakeApiServer;
  /** What the validator says about the present data. */
  input: ModelInput | undefined;
  /** The CID of the version that the validator says it serves. */
  served: string | undefined;
  #model: CharterModel = digits();
  #stored: { readonly built: BuiltVersion; readonly certificate: Certificate | undefined }[] = [];
  readonly #stakers: Staker[] = [];
  readonly #members: Member[] = [];
  readonly #authority: { readonly key: Uint8Array; readonly peerId: string };
  readonly #folder: string;
  readonly #server = createServer((request, response) => {
    const body = this.#answer(new URL(request.url ?? '', 'http://127.0.0.1'));
    if (body === undefined) response.writeHead(404).end('{"error": "not here"}');
    else response.end(body instanceof Uint8Array ? body : JSON.stringify(body));
  });

  private constructor(authority: { readonly key: Uint8Array; readonly peerId: string }, folder: string) {
    this.#authority = authority;
    this.#folder = folder;
  }

  static async start(): Promise<StoredModel> {
    const made = new StoredModel(await generateIdentity(), await mkdtemp(join(tmpdir(), 'murmur-stored-')));
    for (const n of [0, 1, 2]) {
      const one = staker((await generateIdentity()).peerId);
      made.#stakers.push(one);
      made.#members.push(member(n, one.member));
    }
    await new Promise<void>((resolve) => made.#server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(made.#server.address() as AddressInfo).port}`;
    made.cluster = await FakeApiServer.start({
      pods: () => new Map([['flock-0', { url, blocksUrl: url }]]),
      models: () => [made.#model],
      charter: join(made.#folder, 'charter.bin'),
      authority: made.#authority.peerId,
    });
    await made.setSpec({});
    return made;
  }

  /** Signs a charter in which the spec of the model `digits` has these fields. */
  async setSpec(fields: Record<string, unknown>, more: Partial<CharterModel> = {}): Promise<void> {
    this.#model = { ...digits(fields), ...more };
    const charter = { network: 'test/default', seq: 1, issuedAt: 0, members: this.#members, placements: [] };
    const signed = await signCharter({ ...charter, models: [this.#model] }, this.#authority.key);
    await writeFile(join(this.#folder, 'charter.bin'), encodeSignedCharter(signed));
  }

  store({ age, tensors, description, best, updates = age, validationLoss, signedBy }: VersionOptions): BuiltVersion {
    const link = best && { cid: best.cid, age: best.manifest.age, updates: best.manifest.age, validationLoss: 0.1 };
    const comparison = { ...(link && { best: link }), ...(validationLoss === undefined ? {} : { validationLoss }) };
    const provenance = description && { description: { ...description }, updates, sha256: DIGESTS, ...comparison };
    const version = { model: this.#model.uid, network: 'test/default', age, tensors, chunkBytes: 4096 };
    const built = buildVersion({ ...version, ...(provenance && { provenance }) });
    const signers = signedBy === 'former' ? this.#members.map(({ peerId }) => staker(peerId)) : this.#stakers;
    this.#stored.push({ built, certificate: signedBy === 'nobody' ? undefined : certify(built, signers) });
    return built;
  }

  clear(): void {
    this.#stored = [];
    this.input = undefined;
    this.served = undefined;
  }

  #answer({ pathname, searchParams }: URL): object | undefined {
    const versions = this.#stored.map(({ built }) => built);
    if (pathname === '/status') {
      return { held: versions.map(({ cid, manifest: { model, age } }) => ({ cid: String(cid), model, age })) };
    }
    if (pathname.startsWith('/ipfs/')) {
      const blocks = versions.flatMap(({ cid, manifestBlock, chunks }) => [{ cid, bytes: manifestBlock }, ...chunks]);
      return blocks.find(({ cid }) => pathname === `/ipfs/${cid}`)?.bytes;
    }
    const wanted = searchParams.get('version');
    const found = this.#stored
      .flatMap(({ certificate }) => certificate ?? [])
      .findLast(({ version }) => wanted === null || version === wanted);
    const served = this.served && { cid: this.served };
    return found && { certificate: showCertificate(found), input: this.input, served, holders: [] };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
    await rm(this.#folder, { recursive: true, force: true });
  }
}
