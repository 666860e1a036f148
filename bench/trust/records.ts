import { setTimeout as sleep } from 'node:timers/promises';
import { decodeCertificate, decodeVotingSet, type VotingSet, votesOf } from '../../src/network/trust/index.ts';
import { readState } from '../../src/network/trust/signer/protection-state.ts';
import { UNKNOWN_VERSION } from '../../src/network/trust/signer/signed-ages.ts';
import { type Census, copies, onMachine, readManifest, takeCensus, VOLUMES } from '../replication/list-chunks.ts';
import { KEPT } from './fleet.ts';
import type { Stage } from './stage.ts';

const EVERY_MS = 5_000;
/** Files that have changed shortly before the last reading are read again, since clocks and file systems are not exact. ms */
const OVERLAP_MS = 5_000;

/** What was certified during a scenario. */
export interface Span {
  /** Number of versions that were certified. */
  readonly versions: number;
  /** Longest time without a new version. */
  readonly longestPause: number;
  /** Fewest copies of a chunk of the newest version, on all disks. */
  readonly fewestCopies: number;
}

/**
 * Collects from the volumes of all running validators the records of their signers, the certificates with their votes, and the evidence of
 * double votes. The records keep what they read from volumes that are later deleted or restored.
 */
export class Records {
  /** Versions by stake key, model and age. */
  readonly #votes = new Map<string, Set<string>>();
  /** Versions by model and age. */
  readonly #certified = new Map<string, Set<string>>();
  readonly #evidence = new Set<string>();
  readonly #sets = new Map<string, VotingSet>();
  readonly #chunks = new Map<string, readonly string[]>();
  readonly #stage: Stage;
  #newest = { age: 0, version: '' };
  readonly #stop = new AbortController();
  #running: Promise<void> | undefined;
  /** Unix ms. */
  #readUntil = 0;
  #certifiedAt = performance.now();
  #longestPause = 0;
  #versions = 0;
  #fewestCopies = Number.POSITIVE_INFINITY;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Reads all files once more and ends. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    await this.#read(Date.now() / 1000);
  }

  /** Begins a scenario. */
  begin(): void {
    this.#versions = 0;
    this.#longestPause = 0;
    this.#fewestCopies = Number.POSITIVE_INFINITY;
    this.#certifiedAt = performance.now();
  }

  /** Ends a scenario. */
  async end(): Promise<Span> {
    // The last versions may be newer than the last reading.
    await Promise.allSettled([this.#readNew()]);
    const pause = Math.max(this.#longestPause, performance.now() - this.#certifiedAt);
    return { versions: this.#versions, longestPause: pause / 1000, fewestCopies: this.#fewestCopies };
  }

  /** Number of different votes. */
  get votes(): number {
    return this.#votes.size;
  }

  /** Number of heights with a certified version. */
  get heights(): number {
    return this.#certified.size;
  }

  /** All violations that were found. */
  get faults(): readonly string[] {
    const twice = (what: string, versions: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] =>
      [...versions].filter(([, all]) => all.size > 1).map(([of, all]) => `${what} ${of}: ${[...all].join(', ')}`);
    return [
      ...twice('two votes of', this.#votes),
      ...twice('two certificates for', this.#certified),
      ...[...this.#evidence].map((file) => `evidence ${file}`),
    ];
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      // The API server can be unavailable for a moment.
      await Promise.allSettled([this.#readNew()]);
      await Promise.allSettled([this.#count()]);
      await sleep(EVERY_MS, undefined, { signal: this.#stop.signal }).catch(() => undefined);
    }
  }

  /** Reads what has changed since the last time. */
  async #readNew(): Promise<void> {
    const now = Date.now();
    await this.#read((now - this.#readUntil + OVERLAP_MS) / 1000);
    this.#readUntil = now;
  }

  async #read(seconds: number): Promise<void> {
    const script = `find ${VOLUMES} -type f -newermt @$(($(date +%s) - ${Math.ceil(seconds)})) \\
      \\( -name 'state-*' -o -name '*.cert' -o -name '*.evidence' -o -path '*/voting-sets/*' \\) |
      while read -r file; do echo "$file $(base64 -w0 "$file" 2> /dev/null)"; done`;
    const texts = await Promise.all(this.#stage.machines.map((machine) => onMachine(machine, script)));
    const files = texts
      .flatMap((text) => text.split('\n'))
      .map((line) => line.split(' '))
      .map(([file = '', content = '']) => ({ file, bytes: Buffer.from(content, 'base64') }))
      .filter(({ bytes }) => bytes.length > 0);
    // Certificates need the voting sets.
    for (const { file, bytes } of files.filter((one) => /\/voting-sets\/[0-9a-f]{64}$/.test(one.file)))
      this.#sets.set(file.slice(-64), decodeVotingSet(bytes));
    for (const { file, bytes } of files) {
      if (file.endsWith('.cert')) this.#addCertificate(bytes);
      else if (file.endsWith('.evidence')) this.#evidence.add(file.slice(VOLUMES.length + 1));
      else if (/\/state-\d{12}$/.test(file)) this.#addSigned(bytes);
    }
  }

  #addSigned(bytes: Uint8Array): void {
    const state = readState(bytes);
    if (typeof state === 'string') return; // being written
    for (const { model, age, version } of state.signed)
      if (version !== UNKNOWN_VERSION) add(this.#votes, `${state.publicKey} for ${model} at ${age}`, version);
  }

  #addCertificate(bytes: Uint8Array): void {
    const certificate = decodeCertificate(bytes);
    const { model, age, version } = certificate;
    for (const { vote } of votesOf(certificate, certificate.v === 2 ? this.#sets.get(certificate.set) : undefined))
      add(this.#votes, `${vote.voter} for ${model} at ${age}`, version);
    if (age > this.#newest.age) this.#newest = { age, version };
    if (!add(this.#certified, `${model} at ${age}`, version)) return;
    const now = performance.now();
    this.#longestPause = Math.max(this.#longestPause, now - this.#certifiedAt);
    this.#certifiedAt = now;
    this.#versions += 1;
  }

  /** Counts the copies of the newest certified version, as validators know it. Without an operator, the Model's status is stale. */
  async #count(): Promise<void> {
    const { version } = this.#newest;
    if (version === '') return;
    const heights = this.heights;
    const census = await takeCensus(this.#stage.cluster, this.#stage.machines);
    const everywhere = { ...census, live: new Set(census.volumes.map(({ validator }) => validator)) };
    const [ofManifest = 0] = copies([version], everywhere);
    const chunks = ofManifest === 0 ? [] : (this.#chunks.get(version) ?? (await chunksOf(version, census)));
    if (ofManifest > 0) this.#chunks.set(version, chunks);
    const fewest = Math.min(ofManifest, ...copies(chunks, everywhere));
    if (fewest >= this.#fewestCopies) return;
    // On a busy machine the census can take so long that validators delete the version meanwhile.
    await this.#readNew();
    if (this.heights - heights < KEPT) this.#fewestCopies = fewest;
  }
}

async function chunksOf(cid: string, census: Census): Promise<readonly string[]> {
  const { chunks } = await readManifest(cid, census);
  return [...new Set(chunks.map(String))];
}

/** Adds a version. @returns whether the key is new */
function add(to: Map<string, Set<string>>, key: string, version: string): boolean {
  const known = to.get(key);
  if (known === undefined) to.set(key, new Set([version]));
  else known.add(version);
  return known === undefined;
}
