/** Who has counted in which rounds. Pure. */

import { endedByText, leftOutLines } from '../../../../api/index.ts';
import { count, plural } from '../../../../client/numbers.ts';
import { px } from '../../../../ui/index.ts';
import type { DecidedRounds, Stretch } from '../../../../validator/index.ts';
import { uncountedText } from '../standing.ts';
import type { StudiedModel } from '../study.ts';
import { type Column, type Content, heading, html, note, paragraph, percent, shortMark, table } from './markup.ts';

const WIDTH = 220;
const TITLE = 'Who took part in which rounds';

type Member = DecidedRounds['members'][number];

interface Range {
  readonly from: number;
  readonly to: number;
  /** In how many of these rounds. */
  readonly rounds: number;
}

const isWhole = ({ from, to, rounds }: Range): boolean => rounds === to - from + 1;
const spanText = ({ from, to }: Range): string => (from === to ? `${from}` : `${from}–${to}`);
const rangeText = (range: Range): string =>
  isWhole(range) ? spanText(range) : `${range.rounds} of ${spanText(range)}`;

/** Joins neighbours that are whole, and leaves out those without rounds. */
function rangesOf(stretches: readonly Stretch[], roundsIn: (stretch: Stretch) => number): readonly Range[] {
  const ranges: Range[] = [];
  for (const stretch of stretches) {
    const [last, next] = [ranges.at(-1), { from: stretch.from, to: stretch.to, rounds: roundsIn(stretch) }];
    if (last?.to === next.from - 1 && isWhole(last) && isWhole(next))
      ranges.splice(-1, 1, { ...last, to: next.to, rounds: last.rounds + next.rounds });
    else if (next.rounds > 0) ranges.push(next);
  }
  return ranges;
}

function timeline(ranges: readonly Range[], all: number): Content {
  const bars = ranges.map((range) => {
    const [x, width] = [(WIDTH * (range.from - 1)) / all, (WIDTH * (range.to - range.from + 1)) / all];
    const height = Math.max(1, (10 * range.rounds) / (range.to - range.from + 1));
    return html`<rect class="${isWhole(range) ? 'counted' : 'partly'}" x="${px(x)}" y="${px(10 - height)}" width="${px(Math.max(0.5, width))}" height="${px(height)}"/>`;
  });
  return html`<svg viewBox="0 0 ${WIDTH} 10" aria-hidden="true"><rect class="absent" width="${WIDTH}" height="10"/>${bars}</svg>`;
}

const remarksOf = ({ name, limited, lowered, shortened, late, refused }: Member): readonly string[] =>
  [
    limited && `The rows that ${name} states would have given it a larger share than the agreement allows.`,
    lowered &&
      `The share of ${name} was lowered in ${plural(lowered, 'round')}, since the other owners found that its changes kept doing harm on their rows.`,
    shortened &&
      `The change of ${name} was shortened in ${plural(shortened, 'round')}, since it was far larger than the others and raised their losses.`,
    late && `${name} trained too slowly for ${plural(late, 'round')}, in which an earlier change of it stood in.`,
    refused &&
      `The weights of ${name} were left out in ${plural(refused, 'round')}, since they had numbers that are not finite.`,
  ].filter((remark) => typeof remark === 'string');

function summedRemarks(rounds: DecidedRounds, isOfAll: boolean): readonly string[] {
  const { rows, harmful } = rounds.summed ?? {};
  return [
    rows !== undefined &&
      (isOfAll
        ? `All sites together have stated ${plural(rows, 'training row')}.`
        : `The sites of the last round have stated ${plural(rows, 'training row')}. Those of owners that had left before are not among them.`),
    harmful &&
      `The result of ${plural(harmful, 'round')} was undone, since it did harm at a majority of the sites. Nobody can tell whose change caused that.`,
    ...leftOutLines(rounds),
    endedByText(rounds),
  ].filter((remark) => typeof remark === 'string');
}

const newRowsRemarks = ({ newRowsAfter }: DecidedRounds): readonly string[] =>
  newRowsAfter === undefined
    ? []
    : [
        `A site has brought new rows into the run, which last happened after round ${newRowsAfter}. ` +
          'It had replaced its file or its mapping, joined late, or lost its volume. The signed record names neither the site nor the cause.',
      ];

function recordText(stretches: readonly Stretch[]): string {
  if (stretches.length === 0) return 'This site has no record of single rounds.';
  const unseen = rangesOf(stretches, ({ from, to, isSeen }) => (isSeen ? 0 : to - from + 1));
  const seen =
    unseen.length === 0
      ? 'It has seen every round itself.'
      : `It has not seen these rounds one by one, or no longer has that record: ${unseen.map(spanText).join(', ')}. ` +
        'For them, it knows only the totals before and after. A lower, pale bar means some of those rounds.';
  return `The ranges are the record of this site, and add up to these totals. ${seen}`;
}

export function roundsPart({ rounds, sites, measured, result, uncounted }: StudiedModel): Content {
  if (result === undefined)
    return [heading(TITLE), paragraph('Without a certified version, nothing is signed about rounds.')];
  if (rounds === undefined)
    return [
      heading(TITLE),
      paragraph('Without common rounds, there is no record of whose weights went into a version.'),
    ];
  const names = new Set([...sites.map(({ owner }) => owner), ...rounds.members.map(({ name }) => name)]);
  const members = [...names].map(
    (name) => rounds.members.find((one) => one.name === name) ?? { name, rounds: 0, share: 0 },
  );
  const hasLeftEarly = (one: Member): boolean =>
    one.rounds < rounds.rounds && sites.some(({ owner, hasLeft }) => hasLeft && owner === one.name);
  const stretches = measured?.rounds?.stretches ?? [];
  const rangesFor = ({ name }: Member): readonly Range[] =>
    rangesOf(stretches, ({ counted }) => counted.find((one) => one.name === name)?.rounds ?? 0);
  const ranges: Column<Member>[] = [
    {
      head: html`${shortMark('measured')}<br>In rounds`,
      cell: (one) => rangesFor(one).map(rangeText).join(', ') || 'none',
    },
    { head: `Round 1 to ${rounds.rounds}`, kind: 'picture', cell: (one) => timeline(rangesFor(one), rounds.rounds) },
  ];
  const share: Column<Member> = {
    head: html`${shortMark('proven')}<br>Last share`,
    kind: 'number',
    cell: (one) => percent(one.share ?? 0),
  };
  const columns: Column<Member>[] = [
    { head: 'Owner', kind: 'name', cell: ({ name }) => name },
    {
      head: html`${shortMark('proven')}<br>Rounds`,
      kind: 'number',
      cell: (one) => `${count(one.rounds)} of ${count(rounds.rounds)}`,
    },
    ...(rounds.summed === undefined ? [share] : []),
    ...(stretches.length === 0 ? [] : ranges),
  ];
  const isOfAll = uncounted.length === 0 && members.every((one) => one.rounds === 0 || !hasLeftEarly(one));
  const remarks = [
    ...[members.flatMap(remarksOf), uncountedText({ uncounted }) ?? []],
    ...[summedRemarks(rounds, isOfAll), newRowsRemarks(rounds)],
  ];
  return [
    heading(TITLE, 'proven', 'measured'),
    table(columns, members),
    remarks.flat().map((remark) => paragraph(remark)),
    note(
      `An owner counts in a round if its trained weights went into the average${rounds.summed ? '. The secure sum hides its share of it' : ', and its share is their part of it'}. `,
      `The totals are signed with the last version. ${recordText(stretches)}`,
    ),
  ];
}
