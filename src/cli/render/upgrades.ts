/** Formats the upgrades of fleets. Pure. */

import { duration, part, unknown } from '../../client/numbers.ts';
import type { FleetUpgrade } from '../upgrade/fleet-upgrade.ts';
import { table } from './table.ts';

/** A line for each fleet, then what they wait for, and the revisions if there is one fleet only. @param now unix ms */
export function upgradesText(fleets: readonly FleetUpgrade[], now: number, width?: number): readonly string[] {
  const ago = (time: string | undefined): string =>
    time === undefined ? unknown : `${duration(Math.max(0, now - Date.parse(time)))} ago`;
  const lines = table(
    [
      { head: 'FLEET', cell: ({ name }) => name },
      { head: 'UPGRADE', cell: ({ phase, paused }) => (paused ? `${phase ?? unknown}, paused` : (phase ?? unknown)) },
      { head: 'SINCE', cell: ({ since }) => ago(since) },
      { head: 'UPDATED', cell: ({ updatedReplicas, desiredReplicas }) => part(updatedReplicas, desiredReplicas) },
      { head: 'REVISION', cell: ({ revisions }) => String(revisions[0]?.number ?? unknown) },
      { head: 'IMAGE', cell: ({ revisions }) => revisions[0]?.image ?? unknown },
    ],
    fleets,
    width,
  );
  const messages = fleets.flatMap(({ name, message }) => (message === undefined ? [] : [`${name}: ${message}`]));
  const [only, ...others] = fleets;
  const revisions =
    only === undefined || others.length > 0 || only.revisions.length < 2
      ? []
      : table(
          [
            { head: 'REVISION', cell: ({ number }) => String(number) },
            { head: 'IMAGE', cell: ({ image }) => image },
            { head: 'SINCE', cell: ({ since }) => ago(since) },
          ],
          only.revisions,
          width,
        );
  return [
    ...lines,
    ...(messages.length === 0 ? [] : ['', ...messages]),
    ...(revisions.length === 0 ? [] : ['', ...revisions]),
  ];
}
