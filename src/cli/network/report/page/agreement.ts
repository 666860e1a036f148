/** The owners, and their agreements. Pure. */
import { FULL_FACTOR } from '../../../../lib/base/index.ts';
import { type Agreement, agreementDigest, type Owner, type SignedAgreement } from '../../../../network/joint/index.ts';
import { changesOf, shortDigest } from '../../review.ts';
import type { Study } from '../study.ts';
import { type Column, type Content, facts, heading, key, list, paragraph, percent, table } from './markup.ts';

const modelsText = ({ models }: Agreement): string => models.map(({ name }) => name).join(', ') || 'none';

export function agreementSection({ proven, agreement, chain }: Study): Content {
  const [needed = 0, of = 1] = proven.agreement.quorum.split('/').map(Number);
  const columns: Column<Owner>[] = [
    { head: 'Owner', kind: 'name', cell: ({ owner }) => owner },
    { head: 'Authority key, which has signed', cell: ({ authority }) => key(authority) },
    { head: 'Seats', kind: 'number', cell: ({ seats }) => seats.length },
    {
      head: 'Voting weight',
      kind: 'number',
      cell: ({ weight, factor }) => [weight, factor !== undefined && `, factor ${factor / FULL_FACTOR}`],
    },
  ];
  return [
    heading('Owners and signatures', 'proven'),
    paragraph(
      'An owner is an institution that keeps its own rows of data. Its authority key signs agreements. Its seats are the computers that ',
      'train, and that sign versions of a model. The agreement came into force when every owner below had signed it.',
    ),
    table(columns, agreement.owners),
    facts([
      ['Agreement', `Number ${agreement.number} of ${agreement.name}`],
      ['Its digest (SHA-256)', key(proven.agreement.digest)],
      ['Models', modelsText(agreement)],
      ['Quorum', `A version needs the signatures of seats with at least ${percent(needed / of)} of the voting weight.`],
      [
        'Blockchain',
        agreement.chain && `Deposits and jobs are on chain ${agreement.chain.chainId}. This report leaves out jobs.`,
      ],
    ]),
    heading('Earlier agreements', 'proven'),
    chain.length === 1 ? paragraph('There are none. This is the first agreement of the study.') : earlierTable(chain),
  ];
}

function earlierTable(chain: readonly SignedAgreement[]): Content {
  const rows = chain.map(({ agreement, signatures }, at) => {
    const before = chain[at - 1]?.agreement;
    const signers = [...agreement.owners, ...(before?.owners ?? [])].filter((one) => one.authority in signatures);
    const changes =
      before === undefined
        ? [`the first one, with the models: ${modelsText(agreement)}`]
        : changesOf(before, agreement);
    return {
      agreement,
      signers: [...new Set(signers.map(({ owner }) => owner))],
      // The rest of that sentence is advice to an owner who is about to sign.
      changes: changes.map((change) => change.replace(/^(model \S+ starts again),.*/, '$1')),
    };
  });
  return table(
    [
      { head: 'Number', kind: 'number', cell: ({ agreement }) => agreement.number },
      { head: 'Digest begins', kind: 'name', cell: ({ agreement }) => key(shortDigest(agreementDigest(agreement))) },
      { head: 'Signed by', cell: ({ signers }) => signers.join(', ') },
      {
        head: 'What it changed',
        cell: ({ changes }) => (changes.length > 1 ? list(changes) : (changes[0] ?? 'nothing')),
      },
    ],
    rows,
  );
}
