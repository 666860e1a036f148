/** `learning.commonRounds`: all members agree on the result of each round, on the best weights, and on the end. See ADR 135. */
import { z } from 'zod';
import { fraction } from '../quantity.ts';
import { fieldAt, has } from '../rules.ts';
import { dataOf } from './data.ts';
import { TestedTogether } from './secure-sum.ts';

/** The most validators, or seats, that can train one Model in common rounds. Each of them may need the weights of all. */
export const MAX_ROUND_VOTERS = 64;
/** How many members and names `status.commonRounds` lists at most. */
export const MAX_LISTED_MEMBERS = 16;
/** The greatest loss in the decision of a round and in its manifest. It also stands for one that nobody has measured. */
export const MAX_LOSS = 1e12;

/** In asynchronous rounds, a change counts for at most so many rounds after the one in which it was begun. */
export const MAX_LATE_ROUNDS = 10;

export const commonRounds = z.object({
  maxShare: fraction('learning.commonRounds.maxShare', '0.4')
    .optional()
    .describe(
      'In a joint network, the largest share that one owner has in a round, whatever rows it claims. Default: twice an equal share.',
    ),
  asynchronous: z
    .boolean()
    .optional()
    .describe(
      `true: a round does not wait for a member that trains slowly. Its last change stands in for up to ${MAX_LATE_ROUNDS} rounds, so the result is not that of FedAvg. Default: false.`,
    ),
});

/** Whoever writes one of these has chosen gossip. With a value, only that value counts. */
const FOR_GOSSIP: readonly (readonly [path: string, value?: string | true])[] = [
  ...['strategy', 'merge', 'peers', 'fanout', 'tokens', 'compression.partitions', 'epochs', 'audit', 'workers'].map(
    (name) => [`learning.${name}`] as const,
  ),
  ['learning.clip', 'curvature'],
  ['pipeline'],
  ['data.users'],
];

/** Whether a written spec gets `learning.commonRounds` by default: its rows differ between validators, and nothing in it needs gossip. */
export function getsCommonRounds(spec: Parameters<typeof dataOf<{ readonly partition: string }>>[0]): boolean {
  const isSet = ([path, value]: (typeof FOR_GOSSIP)[number]): boolean =>
    fieldAt(spec, path) !== undefined && fieldAt(spec, path) === (value ?? fieldAt(spec, path));
  if (fieldAt(spec, 'code') !== undefined) return !isSet(['learning.strategy']);
  return dataOf(spec)?.partition === 'own' && !FOR_GOSSIP.some(isSet);
}

/** CEL expression for whether a spec has common rounds, by name or by default. A complete spec has a strategy, so it has to name them. */
export function withCommonRounds(of = 'self'): string {
  const forGossip = FOR_GOSSIP.map(([path, value]) =>
    value === undefined ? has(path, of) : `(${has(path, of)} && ${of}.${path} == ${JSON.stringify(value)})`,
  );
  const isOwn = `(${has('data.partition', of)} && ${of}.data.partition == 'own')`;
  return `(${has('learning.commonRounds', of)} || has(${of}.code) || (${isOwn} && !(${forGossip.join(' || ')})))`;
}

/** The type asks for a strategy, since only a complete spec tells. */
export interface RoundsSpec {
  readonly code?: { readonly tensors?: object | undefined } | undefined;
  readonly learning: {
    readonly strategy: string;
    readonly commonRounds?: z.output<typeof commonRounds> | undefined;
    readonly privacy?: object | undefined;
  };
}

export const hasCommonRounds = ({ code, learning }: RoundsSpec): boolean =>
  (code ?? learning.commonRounds) !== undefined;

/**
 * Whether a Model with code has `strategy: gossip` and no `learning.commonRounds`, as earlier releases stored it. It trains in common rounds
 * all the same, but the field cannot be added, since signed digests cover the spec. The versions that gossip made do not record which one is
 * the best, so readers have to take that from the status.
 */
export const isGossipCode = ({ code, learning }: RoundsSpec): boolean =>
  code !== undefined && learning.commonRounds === undefined;

/** Code that has chosen gossip has chosen not to wait, unless it is that of several owners. */
export const isAsynchronous = (spec: RoundsSpec): boolean =>
  isGossipCode(spec)
    ? (spec.code?.tensors ?? spec.learning.privacy) === undefined
    : spec.learning.commonRounds?.asynchronous === true;

/** Whether owners can judge each other's changes of a built-in model. A pass over the rows of an adapter would take too long. */
export const hasClassScores = (spec: {
  readonly task?: string | undefined;
  readonly architecture: {
    readonly preset?: string | undefined;
    readonly pretrained?: { readonly lora?: object | undefined } | undefined;
  };
}): boolean =>
  (spec.task ?? 'classification') === 'classification' &&
  spec.architecture.preset !== 'pegasos' &&
  spec.architecture.pretrained?.lora === undefined;

/** The largest share of one among so many owners. It is never below an equal share, since the shares add up to 1. */
export const maxShareOf = (rounds: z.output<typeof commonRounds> | undefined, owners: number): number =>
  Math.min(1, Math.max(1 / owners, Number(rounds?.maxShare ?? 2 / owners)));

const name = z.string().max(253);
const count = z.int().min(0);

const TRUST =
  'The factor for its share, from 0 to 1, while the other owners find that its changes do harm. Absent if it is 1.';

const member = z.object({
  name: name.describe('A validator, or an owner of a joint network.'),
  rounds: count.describe('Number of rounds of the run in which its weights counted.'),
  share: z.number().min(0).max(1).optional().describe('Its share in the last of them. learning.secureSum hides it.'),
  limited: z.boolean().optional().describe('true: its rows would have given it more than maxShare.'),
  trust: z.number().min(0).max(1).optional().describe(TRUST),
  lowered: count.optional().describe('Number of rounds in which its share was lowered for such harm.'),
  shortened: count.optional().describe('Number of rounds in which its change was shortened.'),
  late: count.optional().describe('Number of asynchronous rounds in which an earlier change of it stood in.'),
  refused: count.optional().describe('Number of rounds in which its weights had numbers that are not finite.'),
});

/** As a validator reports it. */
export const CommonRoundsStatus = z.object({
  round: count.describe('Number of rounds of the run that have a result.'),
  members: z
    .array(member)
    .max(MAX_LISTED_MEMBERS)
    .describe('Who has taken part. In a larger fleet, those that have not counted fully come first.'),
  best: z
    .object({
      round: count.describe('The round whose result they are.'),
      loss: z
        .string()
        .max(32)
        .optional()
        .describe(
          'The mean of the validation losses that the members have told, by their shares; or of the metric of code.best. Absent if they have compared none.',
        ),
      without: z.array(name).max(MAX_LISTED_MEMBERS).describe('The members that did not count in that round.'),
    })
    .optional()
    .describe('The best weights so far.'),
  optimizerBeganAgain: count
    .optional()
    .describe('The last round in which the server optimizer began with new moments, if that was not the first.'),
  summed: z
    .object({
      rows: count.optional().describe('Training rows of all owners in the last round. Absent if all count the same.'),
      harmful: count.optional().describe('Number of results that were undone, since they did harm at most owners.'),
      stoppedForHarm: z.boolean().optional().describe('true: three results in a row did harm, so the run has ended.'),
      endedBy: z
        .array(name)
        .max(MAX_LISTED_MEMBERS)
        .optional()
        .describe(
          'The owners that have ended the run: they had nothing left to train, or told no number of rows while others did.',
        ),
      leftOut: z
        .array(
          z.object({
            name: name.describe('The owner.'),
            rounds: count.describe('Number of rounds that were trained without it.'),
          }),
        )
        .max(MAX_LISTED_MEMBERS)
        .optional()
        .describe('With learning.skipAbsentOwners: the owners without which the others have gone on.'),
      tested: TestedTogether.optional().describe(
        'The best weights on the test rows of all, once the run has ended. Absent with code, and where all have the same test rows.',
      ),
    })
    .optional()
    .describe('With learning.secureSum: what the sums have told.'),
  waitingFor: z
    .array(name)
    .max(MAX_LISTED_MEMBERS)
    .optional()
    .describe('The members for which the present round has waited for more than ten seconds.'),
  outdated: z
    .array(name)
    .max(MAX_LISTED_MEMBERS)
    .optional()
    .describe('The members that cannot take part until they have upgraded to this release.'),
  slowExchange: z
    .boolean()
    .optional()
    .describe('true: sending the weights takes most of each round. learning.compression.bits makes that shorter.'),
  lacksQuorum: z.boolean().optional().describe('true: too many members are away for the rounds to go on.'),
  plateau: z.boolean().optional().describe('true: the loss on the validation rows of all has stopped falling.'),
  endedUntrained: z
    .boolean()
    .optional()
    .describe('true: the run has ended without a trained result, and gets no version.'),
  final: z.boolean().optional().describe('true: the rounds have ended, and their best and last weights are certified.'),
});
export type CommonRoundsStatus = z.output<typeof CommonRoundsStatus>;

/** As the status of the Model shows it. Kubernetes objects have decimal text in place of floats. */
export const ShownRounds = CommonRoundsStatus.extend({
  members: z
    .array(
      member.extend({
        share: z
          .string()
          .max(32)
          .optional()
          .describe('Its share in the last of them, from 0 to 1. learning.secureSum hides it.'),
        trust: z.string().max(32).optional().describe(TRUST),
      }),
    )
    .max(MAX_LISTED_MEMBERS)
    .describe(CommonRoundsStatus.shape.members.description ?? ''),
});
export type ShownRounds = z.output<typeof ShownRounds>;
