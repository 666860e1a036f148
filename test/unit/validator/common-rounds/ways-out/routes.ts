/**
 * All that the joint node carries, and why it tells nothing of one owner's rows with `learning.secureSum`. protocols.test.ts fails for a
 * protocol or topic that is missing here. If a new one can return anything of a Model, let the curious owner of curious.ts ask for it too.
 */

/** By the name in the id. */
export const HARMLESS_PROTOCOLS: Readonly<Record<string, string>> = {
  accusations:
    'Proofs of false claims need audits. The input of a forged answer is never an own row, and stays here without shared rows.',
  agreements: 'It carries what the owners sign.',
  audit: 'learning.audit is refused with common rounds, so there are no claims.',
  block:
    'Other owners get only the manifests of proposed and certified versions, which follow from the spec and the sums.',
  'check-answer': 'It is answered only with learning.audit.',
  chunks: 'Chunks are cut only from weights that all seats have settled.',
  hello: 'It names the network and the sender.',
  learn: 'It is neither sent nor answered for such a Model.',
  result: 'Buyers get only the results of jobs, in which common rounds are refused.',
  'round-notes': 'Notes have public keys, votes and settled states, and no weights, rows or losses of their author.',
  'round-sums': 'Parts and ballots are masked, and totals are those of all owners.',
  'round-weights': 'Other owners get only settled weights.',
  settlement: 'It is about the work on jobs.',
  versions: 'It returns a certificate.',
  'voting-set': 'It returns the keys and weights of voters.',
};

export const HARMLESS_TOPICS: Readonly<Record<string, string>> = {
  reports: 'joint-report.ts names each field that is sent, and leaves out those of the own rows.',
  votes:
    'A vote names a version and has no reason. It says that the rounds have settled its weights, whatever their loss.',
};

/** Those of libp2p, by the first part of the id. */
export const HARMLESS_BELOW: Readonly<Record<string, string>> = {
  ipfs: 'Identify lists the protocols, and no address.',
  meshsub: 'It carries the topics.',
};

/** The key of a protocol in these tables. */
export function routeOf(id: string): string {
  const [, family = '', name = ''] = id.split('/');
  return family === 'murmuration' ? name : family;
}
