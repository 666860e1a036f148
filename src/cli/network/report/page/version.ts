/** The certified version of a Model, and the appendix with all keys and signatures. Pure. */
import { commonFigureName } from '../../../../api/index.ts';
import { count, measure, plural } from '../../../../client/numbers.ts';
import { type AgreedSeat, agreementDigest, seatsOf } from '../../../../network/joint/index.ts';
import type { SignedVersions } from '../format.ts';
import type { ProvenVersion } from '../prove.ts';
import { standingText } from '../standing.ts';
import type { StudiedModel, Study } from '../study.ts';
import { settingsOf } from './agreed-model.ts';
import { type Content, facts, heading, html, key, note, paragraph, percent, shortMark, table } from './markup.ts';

const seatsUnder = ({ chain }: Study, number: number | undefined): readonly AgreedSeat[] =>
  chain.flatMap(({ agreement }) => (agreement.number === number ? seatsOf(agreement) : []));

const weightOf = (seats: readonly AgreedSeat[]): number => seats.reduce((sum, { weight }) => sum + weight, 0);

function signersText({ certificate }: ProvenVersion, study: Study): string {
  if (certificate === undefined)
    return 'Its own certificate is no longer kept. The signers of the last version vouch for it.';
  const seats = seatsUnder(study, certificate.agreement);
  const others = seats.filter(({ name }) => !certificate.signedBy.includes(name));
  const share = percent(1 - weightOf(others) / weightOf(seats));
  return [
    `The seats ${certificate.signedBy.join(', ')}, with ${share} of the voting weight of agreement ${certificate.agreement}.`,
    ...(others.length === 0
      ? []
      : ['A certificate is complete at the quorum, so a missing signature need not mean dissent.']),
  ].join(' ');
}

function weightsText({ rounds, spec, result }: StudiedModel): Content {
  const best = rounds?.best;
  if (best === undefined || spec === undefined) return `Those after ${plural(result?.updates ?? 0, 'update')}.`;
  return [
    `Those of round ${best.round}, in which these owners counted: ${best.members.join(', ') || 'none'}.`,
    best.figure !== undefined && ` Their common validation ${commonFigureName(spec)} is ${measure(best.figure)}.`,
    best.figure !== undefined &&
      rounds?.members.some(({ lowered }) => lowered) &&
      ' Each owner counts in it by its last share.',
  ];
}

export function versionPart(model: StudiedModel, study: Study): Content {
  const { result, last, rounds, isNamedBest, measured } = model;
  if (result === undefined || last === undefined)
    return [heading('The certified version'), paragraph(standingText(model))];
  return [
    heading(measured?.isFinished ? 'The final version' : 'The best version so far', 'proven'),
    paragraph(standingText(model)),
    facts([
      ['Version', `Number ${result.number}, with ${count(result.bytes)} bytes of weights`],
      ['Content identifier', key(result.cid)],
      ['Its weights', weightsText(model)],
      ['Signed by', signersText(result, study)],
      [
        'Chosen by',
        !isNamedBest && ['This site, on its own rows. Other owners may use another version. ', shortMark('measured')],
      ],
      [
        'Last version',
        last.cid !== result.cid && [
          `Number ${last.number}, signed by ${last.certificate?.signedBy.join(', ')}.`,
          isNamedBest && ` It names version ${result.number} as the best.`,
          html`<br>${key(last.cid)}`,
        ],
      ],
    ]),
    note(
      'Versions are numbered by the progress of training at which they were due. The content identifier is a hash that covers all weights. ',
      rounds === undefined
        ? 'Each signer has fetched them, and has checked that their loss on its rows is plausible. '
        : 'Each signer has checked that they are the result of a round on which a quorum has agreed. ',
      'That does not prove that the owners have trained honestly, or that the model is good.',
    ),
  ];
}

type Pair = readonly [name: string | undefined, content: Content];

const keyTable = (title: Content, heads: Pair, rows: readonly Pair[]): Content => [
  html`<h4>${title}</h4>\n`,
  table<Pair>(
    [
      { head: heads[0], kind: 'name', cell: ([name]) => name },
      { head: heads[1], cell: ([, content]) => content },
    ],
    rows,
  ),
];

function certificateTables({ name, result, last }: StudiedModel, study: Study): Content {
  const signed = study.report.signed.versions.find(({ model }) => model === name);
  const tableOf = (
    version: ProvenVersion | undefined,
    { certificate }: Partial<SignedVersions['result']> = {},
  ): Content => {
    const rows = seatsUnder(study, version?.certificate?.agreement).flatMap((seat): Pair[] => {
      const vote = certificate?.signatures.find(({ voter }) => voter === seat.stakeKey);
      return vote === undefined ? [] : [[seat.name, key(vote.signature)]];
    });
    return (
      rows.length > 0 &&
      keyTable(`Certificate of version ${version?.number} of ${name}`, ['Seat', 'Signature (secp256k1)'], rows)
    );
  };
  return [tableOf(result, signed?.result), tableOf(last, signed?.last)];
}

export function appendix(study: Study): Content {
  const { chain, agreement, models } = study;
  const agreements = chain.map(({ agreement: one, signatures }, at) => {
    const signers = [...one.owners, ...(chain[at - 1]?.agreement.owners ?? [])];
    const rows = [...new Set(signers.map(({ authority }) => authority))].flatMap((authority): Pair[] => {
      const [name, signature] = [signers.find((owner) => owner.authority === authority)?.owner, signatures[authority]];
      return signature === undefined ? [] : [[name, key(signature)]];
    });
    return keyTable([`Agreement ${one.number}, `, key(agreementDigest(one))], ['Owner', 'Signature (Ed25519)'], rows);
  });
  const seats = seatsOf(agreement).map(
    ({ name, peerId, stakeKey, addresses }): Pair => [
      name,
      [key(peerId), [stakeKey, ...addresses].map((one) => html`<br>${key(one)}`)],
    ],
  );
  return [
    models.map((model) => [heading(`Agreed settings of ${model.name}`, 'proven'), settingsOf(model)]),
    heading('Keys and signatures', 'proven'),
    agreements.toReversed(),
    keyTable('Seats', ['Seat', 'Key for connections, key for certificates, and address'], seats),
    models.map((model) => certificateTables(model, study)),
  ];
}
