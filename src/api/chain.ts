import { z } from 'zod';
import { localRef } from './metadata.ts';
import { exactlyOne, integer, text, withRules } from './rules.ts';

/** The parts of a Network and a ValidatorNode that are about a chain. Amounts are whole tokens, such as "12.5". */

/** Keys in the Secrets that `spec.chain` names. */
export const CHAIN_SECRET_KEYS = {
  rpc: 'url',
  /** The private key in hex, or a keystore. */
  account: 'account.key',
  password: 'password',
} as const;

/** Number of jobs that a status lists. */
export const MAX_STATUS_JOBS = 64;

/** The default of `maxBond`, in units of the deployment. A bond is one unit unless the owners choose another. */
export const DEFAULT_MAX_BOND_UNITS = 10;

const address = (field: string) =>
  text(/^0x[0-9a-fA-F]{40}$/, 42, `${field} must be an address: "0x" and 40 hex digits, in quotes.`);

const tokens = (field: string) =>
  text(/^[0-9]{1,30}(\.[0-9]{1,18})?$/, 49, `${field} must be a number of tokens in quotes, such as "12.5".`);

/** Which jobs a network takes. */
export const Accepts = z.object({
  minPrice: tokens('accepts.minPrice').describe('Lowest price for a million audited training steps, in tokens.'),
  minGainPrice: tokens('accepts.minGainPrice')
    .optional()
    .describe('Lowest price for a fall of the validation loss by 1, in tokens. Default: such jobs are refused.'),
  minPay: tokens('accepts.minPay')
    .optional()
    .describe(
      'Lowest pay that a job offers for one period, in tokens. Default: its budget must buy 100 steps at minPrice.',
    ),
  maxWeights: integer(1, 1_000_000_000).describe('Largest number of trained weights in the model of a job.'),
  maxJobs: integer(1, 16).describe(
    'Number of jobs that are trained at the same time. One more can be on trial for a place.',
  ),
  hosts: z
    .array(
      text(
        /^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?$/,
        260,
        'accepts.hosts must be host names in lower case, such as "data.example.org" or "*.example.org".',
      ),
    )
    .max(32)
    .describe('Hosts from which validators may download the data and pretrained models of jobs.'),
  minStoragePay: tokens('accepts.minStoragePay')
    .optional()
    .describe('Lowest pay for keeping a result for one period, in tokens. Default: no offer is taken.'),
});
export type Accepts = z.output<typeof Accepts>;

/** What enlisted workers are paid. */
const Hiring = withRules(
  z.object({
    contract: address('chain.workers.contract').describe('Address of the contract Workers.'),
    price: tokens('chain.workers.price').describe(
      'Pay for 1000 accepted rows, in tokens. A deposit is at least 100 prices.',
    ),
    budget: tokens('chain.workers.budget').describe('The most that all workers earn in one period, in tokens.'),
  }),
  [
    {
      cel: `self.price.matches('[1-9]')`,
      says: 'chain.workers.price must be above 0, since it sets the deposit.',
      at: '.price',
    },
  ],
);

const contract = (name: string) =>
  address(`contracts.${name.toLowerCase()}`).describe(`Address of the contract ${name}.`);

/** `spec.chain` of a Network. */
export const ChainSpec = withRules(
  z.object({
    rpc: text(/^https?:\/\/[^\s]+$/, 2048, 'chain.rpc must be an address that begins with http:// or https://.')
      .optional()
      .describe('Address of a JSON-RPC endpoint. Use rpcSecretRef if it contains an API key.'),
    rpcSecretRef: localRef('chain.rpcSecretRef', 'Secret with the address of the endpoint')
      .optional()
      .describe(`Secret with that address, under ${CHAIN_SECRET_KEYS.rpc}.`),
    chainId: integer(1, Number.MAX_SAFE_INTEGER).describe('Id of the chain. An endpoint with another is not used.'),
    contracts: z
      .object({
        stakes: contract('Stakes'),
        jobs: contract('Jobs'),
        storage: contract('Storage'),
        governance: contract('Governance'),
      })
      .describe('The deployment.'),
    gasAccount: z
      .object({
        secretRef: localRef('chain.gasAccount.secretRef', 'Secret with the key of the account').describe(
          `Secret with the private key in hex under ${CHAIN_SECRET_KEYS.account}, or with a keystore there and its ${CHAIN_SECRET_KEYS.password}.`,
        ),
      })
      .describe(
        'Account from which the operator sends transactions, posts bonds and pays workers. It cannot move the deposits or pay of validators.',
      ),
    withdrawalAddress: address('chain.withdrawalAddress')
      .optional()
      .describe('Account that may deposit for our stake keys. It owns the deposits and gets the pay.'),
    slashing: z
      .enum(['Report', 'Submit'])
      .default('Report')
      .describe('Whether the operator only reports a double vote, or also submits it, which burns part of a deposit.'),
    maxBond: tokens('chain.maxBond')
      .optional()
      .describe(
        `Largest bond that the gas account posts for one key and one job or result, in tokens. Default: ${DEFAULT_MAX_BOND_UNITS} units of the deployment, or a tenth of its smallest fixed deposit.`,
      ),
    accepts: Accepts.optional().describe('Which jobs the network takes. Default: none.'),
    workers: Hiring.optional().describe('Pays the workers of Models with admit: Enlisted, from the gas account.'),
  }),
  [exactlyOne(['rpc', 'rpcSecretRef'], 'chain must have exactly one of rpc and rpcSecretRef.')],
);
export type ChainSpec = z.output<typeof ChainSpec>;

const count = z.int().min(0);
const amount = z.string().max(100);
const account = z.string().max(42);

const job = z.object({
  id: count.describe('Id of the job.'),
  model: z.string().max(253).optional().describe('Name of its Model.'),
  phase: z.enum(['Refused', 'Waiting', 'Training', 'Paused', 'Ended']).describe('What the network does with it.'),
  message: z.string().max(1024).optional().describe('Why it is not trained.'),
  price: amount.describe('Its price for a million units of work.'),
  budget: amount.describe('Its budget.'),
  earned: amount.describe('What our keys have earned with it.'),
});

/** `status.chain` of a Network. */
export const ChainStatus = z.object({
  network: z.string().max(128).describe('Name of the deployment, which votes carry.'),
  block: count.describe('The finalized block that was read last.'),
  period: count.describe('Period of that block.'),
  settledPeriod: count.optional().describe('Period of the last statement that the chain has accepted.'),
  payRules: count
    .optional()
    .describe(
      'Version of the rules of pay: 2, or 1 until validators with more than two thirds of the deposits run release 0.4.0 or later.',
    ),
  token: z
    .object({
      symbol: z.string().max(32).describe('Its symbol.'),
      decimals: count.describe('Its number of decimal places.'),
    })
    .describe('The token of all amounts.'),
  gasAccount: z
    .object({
      address: account.describe('Its address.'),
      balance: amount.describe('Its balance in ether.'),
    })
    .optional()
    .describe('Account that pays for transactions. Absent while its Secret cannot be used.'),
  pendingTransactions: count.describe('Number of transactions that are not final.'),
  deposited: amount.describe('Sum of the deposits of our keys.'),
  earned: amount.describe('What our keys have earned with jobs so far.'),
  bonds: z
    .object({
      holdings: count.describe('Number of results that our keys keep for a bond.'),
      openChallenges: count.describe('Number of their challenges that are not answered in a finalized block.'),
      recentlyLost: count.describe('Number of bonds for training or storage whose loss was seen within the last day.'),
    })
    .optional()
    .describe('The bonds of our keys.'),
  release: z
    .object({
      version: z.string().max(128).describe('Its version.'),
      digest: z.string().max(128).describe('Digest of its image.'),
    })
    .optional()
    .describe('The release that governance recommends.'),
  jobs: z.array(job).max(MAX_STATUS_JOBS).describe('The jobs on the chain.'),
});
export type ChainStatus = z.output<typeof ChainStatus>;
export type JobStatus = z.output<typeof job>;

const consent = z.object({
  owner: account.describe('The account that may deposit: spec.chain.withdrawalAddress of the Network.'),
  identity: z.string().max(66).describe('Public identity key of the validator, in hex.'),
  signature: z.string().max(132).describe('Signature of the stake key, in hex.'),
});

const deposit = z.object({
  state: z.enum(['Active', 'Leaving', 'Slashed', 'Withdrawn']).describe('Only an active deposit has a weight.'),
  amount: amount.describe('What is left of it.'),
  weight: count.describe('Its weight.'),
  limit: count.describe('The highest weight that the key is admitted with.'),
  earned: amount.describe('What the key has earned with jobs so far.'),
  freeAt: z.string().max(64).meta({ format: 'date-time' }).optional().describe('When it can be withdrawn.'),
});
export type DepositStatus = z.output<typeof deposit>;

/** Fields of `status.stake` of a ValidatorNode in a network with a chain. */
export const stakeOnChain = {
  address: account.optional().describe('Address of the stake key, if the network has a chain.'),
  consent: consent.optional().describe('Consent of the stake key to a deposit. `murmur stake deposit` needs it.'),
  deposit: deposit.optional().describe('Its deposit, in the last finalized block.'),
};
