import { createHash } from 'node:crypto';
import type { WorkerPlace } from '../../network/membership/index.ts';
import type { Evidence } from '../../network/trust/index.ts';
import { addressOfKey } from './keys.ts';
import type { Address, CertifiedStatement, Hex, Holder, JobTerms, RuleChange, Spender, Statement } from './types.ts';

/**
 * A call of Workers, whose address is `contract`. `model` is a `modelDigest`. `key` is a `workerKey`, except in an offer, where it is a
 * stake key for which the sender acts.
 */
export type WorkersCall = Readonly<
  { contract: Address } & (
    | { do: 'offerWork'; key: Address; price: bigint; budget: bigint; place: WorkerPlace }
    | { do: 'closeOffer'; model: Hex }
    /** `price` must be that of the offer. `proof` is from `signEnlistment`, with the sender as owner. */
    | { do: 'enlist'; model: Hex; price: bigint; amount: bigint; peerId: string; proof: Uint8Array }
    /** `total` is all pay since the deposit was made. */
    | { do: 'payWorker'; key: Address; total: bigint }
    /** Gives notice, as owner or employer. */
    | { do: 'releaseWorker'; key: Address }
    | { do: 'withdrawWorker'; key: Address }
    /** Sends the withdrawn deposits of the sender. */
    | { do: 'payOutWorker'; to: Address }
    | { do: 'slashWorker'; key: Address; statement: Statement }
  )
>;

/** A call of a contract. `job` is the id of a job, and `key` the address of a stake key. */
export type Call = Readonly<
  | {
      do: 'deposit';
      /** Compressed, in hex. */
      stakeKey: string;
      identity: Hex;
      operator: Address;
      amount: bigint;
      /** The stake key's 64 bytes for `depositDigest`, with the sender as owner. */
      signature: Uint8Array;
    }
  /** Only for fixed deposits. */
  | { do: 'topUp'; key: Address; amount: bigint }
  | { do: 'giveNotice'; key: Address }
  | { do: 'withdraw'; key: Address }
  | { do: 'setOperator'; key: Address; operator: Address }
  | { do: 'slash'; evidence: Evidence }
  | { do: 'settle'; certified: CertifiedStatement }
  /** Amount and proof are read from the chain. */
  | { do: 'collect'; job: number; key: Address }
  | { do: 'payOut'; contract: Holder; account: Address }
  | { do: 'payOutTo'; contract: Holder; to: Address }
  | { do: 'take'; job: number; key: Address }
  | { do: 'returnBond'; job: number; key: Address }
  | { do: 'close'; job: number }
  /** `funds` are budget and fee together. `salt` is any 32 bytes that the buyer has not used; `maxFee` is in basis points. */
  | { do: 'submit'; salt: Hex; terms: JobTerms; maxFee: number; funds: bigint; peerId: string; spec: Uint8Array }
  | { do: 'cancel'; job: number }
  | { do: 'approve'; contract: Spender; amount: bigint }
  /** Only the test token has it. */
  | { do: 'mint'; to: Address; amount: bigint }
  | { do: 'offer'; job: number; holders: number; periods: number; funds: bigint }
  | { do: 'reclaim'; job: number }
  | { do: 'hold'; job: number; key: Address }
  | { do: 'challenge'; job: number; key: Address; index: number }
  | { do: 'answer'; job: number; key: Address; index: number; piece: Uint8Array; path: readonly Hex[] }
  | { do: 'forfeit'; job: number; key: Address; index: number }
  | { do: 'finish'; job: number; key: Address }
  | { do: 'propose'; changes: readonly RuleChange[]; description: string }
  | { do: 'vote'; proposal: bigint; support: 'for' | 'against' | 'abstain' }
  | { do: 'queue'; proposal: bigint }
  | { do: 'execute'; proposal: bigint }
  | WorkersCall
>;

export const isWorkersCall = (call: Call): call is WorkersCall =>
  call.do !== 'approve' && 'contract' in call && call.contract.startsWith('0x');

/** Names the purpose of a call, such as `collect/3/0x…`. Two calls with one name are never under way together. */
export function callId(call: Call): string {
  return [call.do, ...subjectOf(call)].join('/');
}

function subjectOf(call: Call): readonly (string | number | bigint)[] {
  switch (call.do) {
    case 'deposit':
      return [addressOfKey(call.stakeKey)];
    case 'slash':
      // A key is slashed once, whatever the evidence.
      return [addressOfKey(call.evidence.a.vote.voter)];
    case 'settle':
      return [call.certified.statement.period];
    case 'submit':
      return [call.salt];
    case 'propose': {
      const text = JSON.stringify([call.changes, call.description], (_, it) => (typeof it === 'bigint' ? `${it}` : it));
      return [createHash('sha256').update(text).digest('hex').slice(0, 16)];
    }
    case 'setOperator':
      return [call.key.toLowerCase(), call.operator.toLowerCase()];
    case 'payOut':
      return [call.contract, call.account.toLowerCase()];
    case 'payOutTo':
      return [call.contract];
    case 'approve':
      return [call.contract, call.amount];
    case 'mint':
      return [call.to.toLowerCase(), call.amount];
    case 'offerWork':
      return [call.place.modelUid];
    case 'closeOffer':
      return [call.model];
    case 'enlist':
      return [call.peerId];
    case 'payWorker':
      return [call.key.toLowerCase(), call.total];
    default:
      return [
        ...('proposal' in call ? [call.proposal] : []),
        ...('job' in call ? [call.job] : []),
        ...('key' in call ? [call.key.toLowerCase()] : []),
        ...('index' in call ? [call.index] : []),
      ];
  }
}
