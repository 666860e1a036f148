import type { EventEmitter } from 'node:events';
import type { MergeOutcome } from '../../ml/learning/index.ts';
import type { Findings } from '../../network/audit/index.ts';

/** The work that audits and jobs have seen. If the network names a chain, it goes into the ledger. Models are named by uid. */
export interface WorkEventMap {
  /** This validator has audited claims of a peer. */
  audited: [model: string, peer: string, findings: Findings];
  /** It has merged the model of a peer, and measured what that did to the loss. */
  merged: [model: string, peer: string, losses: NonNullable<MergeOutcome['losses']>];
  /** It has taken steps itself. */
  trained: [model: string, steps: number];
}

export type WorkEvents = Pick<EventEmitter<WorkEventMap>, 'emit' | 'on'>;
