/**
 * double-vote.ts KEY DEPLOYMENT: the cheat of `make market`. It signs two versions for one height with a stake key in hex, which
 * the signer would refuse, and prints both votes as evidence.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { deploymentFileSchema } from '../../src/market/chain/index.ts';
import { cidOf, DAG_CBOR } from '../../src/network/chunks/index.ts';
import { checkedEvidence, parseStakeKey, StakeKey, showEvidence, voteDigest } from '../../src/network/trust/index.ts';

const [keyFile = '', deploymentFile = ''] = process.argv.slice(2);
const key = new StakeKey(parseStakeKey(readFileSync(keyFile)));
const { network } = deploymentFileSchema.parse(JSON.parse(readFileSync(deploymentFile, 'utf8')));
const set = randomBytes(32).toString('hex');

function voteFor(content: string) {
  const version = String(cidOf(Buffer.from(content), DAG_CBOR));
  const vote = { v: 2, network, model: 'digits', age: 500, version, set, voter: key.publicKey } as const;
  return { vote, signature: key.sign(voteDigest(vote)) };
}

const evidence = checkedEvidence(voteFor('one version'), voteFor('another version'));
process.stdout.write(`${JSON.stringify(showEvidence(evidence), null, 2)}\n`);
