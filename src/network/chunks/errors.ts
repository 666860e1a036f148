/** Bytes do not match the CID that they were given with. They were not stored. */
export class WrongBytesError extends Error {
  override readonly name = 'WrongBytesError';
  readonly code = 'WrongBytes';

  constructor(cid: string, length: number) {
    super(`${length} bytes do not hash to the CID ${cid} and were not stored`);
  }
}

/** A fetch ended with blocks missing, because no peer that can be reached sends them. */
export class FetchStalledError extends Error {
  override readonly name = 'FetchStalledError';
  readonly code = 'FetchStalled';
  readonly missing: number;

  constructor(version: string, missing: number, stalledMs: number, tried: readonly string[]) {
    super(
      `${missing} blocks of version ${version} are missing and none came for ${Math.round(stalledMs / 1000)} s; ` +
        `asked ${tried.length === 0 ? 'nobody (no peer is known to hold them)' : tried.join(', ')}; try again when a holder is back`,
    );
    this.missing = missing;
  }
}
