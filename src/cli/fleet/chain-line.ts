/** Summarises the chain of a Network. `murmur stake status` and `murmur job list` have the details. Pure. */
import type { ChainStatus, Network } from '../../api/index.ts';

export interface ChainLine extends ChainStatus {
  readonly namespace: string;
  /** Name of the Network. */
  readonly name: string;
}

/** None for a Network whose chain has not been read. */
export const chainLines = ({ metadata, status }: Network): readonly ChainLine[] =>
  status?.chain === undefined ? [] : [{ namespace: metadata.namespace ?? '', name: metadata.name, ...status.chain }];
