/** What has left the site that wrote the report. Pure. */
import { count, plural } from '../../../../client/numbers.ts';
import type { ReportedTraffic } from '../format.ts';
import type { Study } from '../study.ts';
import { type Column, type Content, capitalized, heading, note, paragraph, table, timeText, titled } from './markup.ts';

/** As many columns of bytes fit beside the names on paper. */
const COLUMNS_IN_TABLE = 7;

type Direction = 'sentBytes' | 'receivedBytes';
type Entries = ReportedTraffic['entries'];
type Group = readonly [name: string, entries: Entries];

export const bytesIn = (entries: Entries, direction: Direction = 'sentBytes'): number =>
  entries.reduce((sum, entry) => sum + entry[direction], 0);

const sumColumn = (head: string, direction: Direction, kind?: string): Column<Group> => ({
  head,
  kind: 'number',
  cell: ([, entries]) =>
    count(bytesIn(kind === undefined ? entries : entries.filter((one) => one.kind === kind), direction)),
});

function ownerTables(entries: Entries, kinds: readonly string[]): Content {
  const columns = [
    ...kinds.map((kind) => sumColumn(capitalized(kind), 'sentBytes', kind)),
    sumColumn('All kinds', 'sentBytes'),
  ];
  const tables = Math.ceil(columns.length / COLUMNS_IN_TABLE);
  const byOwner = [...Map.groupBy(entries, ({ owner }) => owner)];
  return [...Map.groupBy(columns, (_, at) => Math.floor((at * tables) / columns.length)).values()].map((some) =>
    table<Group>([{ head: 'To', kind: 'name', cell: ([owner]) => owner }, ...some], byOwner, [['All owners', entries]]),
  );
}

function trafficPart({ seats, unreachable, kinds, entries }: ReportedTraffic): Content {
  if (seats.length === 0) return paragraph('No seat of this site has a count, so its bytes are not known.');
  const byKind = kinds.map(({ kind }): Group => [kind, entries.filter((one) => one.kind === kind)]);
  const columns: Column<Group>[] = [
    { head: 'Kind', kind: 'name', cell: ([kind]) => capitalized(kind) },
    { head: 'What it is', cell: ([kind]) => kinds.find((one) => one.kind === kind)?.meaning },
    sumColumn('Bytes sent', 'sentBytes'),
    sumColumn('Received', 'receivedBytes'),
  ];
  const sentKinds = byKind.flatMap(([kind, some]) => (bytesIn(some) > 0 ? kind : []));
  return [
    table(columns, byKind, [['all kinds', entries]]),
    titled('Bytes sent to each owner', ownerTables(entries, sentKinds)),
    note(
      'The bytes are those of all models, by the owner at the other end of each encrypted connection. Owners that have no connection to each other send through a third, so these bytes can include those of others, and can be passed on. ',
      seats.map(({ node, since, uncleanStops }) => [
        `Seat ${node} has counted since ${timeText(since)}`,
        uncleanStops > 0
          ? `. It has had ${plural(uncleanStops, 'sudden stop')}, at which the last seconds may be lost. `
          : '. ',
      ]),
      unreachable.length > 0 && `The bytes of these seats are missing: ${unreachable.join(', ')}.`,
    ),
  ];
}

export function outgoingSection({ report: { measured } }: Study): Content {
  const { traffic, mailed } = measured;
  const columns: Column<(typeof mailed)[number]>[] = [
    { head: 'File', kind: 'name', cell: ({ file }) => file },
    { head: 'What it contains', cell: ({ contains }) => capitalized(contains) },
    { head: 'For', kind: 'name', cell: ({ to }) => to.join(', ') },
    { head: 'Bytes', kind: 'number', cell: ({ bytes }) => count(bytes) },
  ];
  return [
    heading('Over the network', 'measured'),
    trafficPart(traffic),
    heading('In files', 'measured'),
    mailed.length === 0 ? paragraph('This site has no record of such files.') : table(columns, mailed),
    note(
      'Listed are the files that inviting, accepting and training have written for sending. People send them, so the software does not know whether they have left. ',
      'Cards and agreements that were exchanged step by step are not recorded.',
    ),
    heading('Not counted'),
    paragraph(
      'These figures leave out what this site does apart from the other owners: predictions that it answers, models that it downloads or backs up, ',
      'outside workers and buyers that it admits, whatever its own training code sends, and this report.',
    ),
  ];
}
