import { createHash } from 'node:crypto';
import { CID } from 'multiformats/cid';
import * as digest from 'multiformats/hashes/digest';

/** A CID without content. Votes only need the CID of a version. */
export const versionOf = (height: number): string =>
  CID.createV1(0x71, digest.create(0x12, createHash('sha256').update(`${height}`).digest())).toString();
