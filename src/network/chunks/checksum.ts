import type { CID } from 'multiformats/cid';
import { Checksums } from '../../lib/disk/index.ts';

/** For a smaller block, hashing it again costs too little to keep a checksum in memory. */
const MIN_BYTES = 16 * 1024;

/** Recognizes blocks that were checked against their CID before. */
export class BlockChecksums extends Checksums {
  /** The checksum, in Latin-1; undefined for a small block. */
  of(cid: CID, bytes: Uint8Array): string | undefined {
    if (bytes.byteLength < MIN_BYTES) return undefined;
    const checksum = this.begin(cid.bytes);
    checksum.add(bytes);
    return checksum.end().toString('latin1');
  }
}
