/** Says which owners of a joint network can be reached, and why not, from the status of its Network. Pure. */
import { isJointNetwork, type Network, type NetworkStatus } from '../../api/index.ts';
import type { Facts } from '../doctor/facts.ts';
import { type Finding, findingsOf, whyUnknown } from '../doctor/finding.ts';

type Owner = NonNullable<NetworkStatus['owners']>[number];

const { ok, warning, error, unknown } = findingsOf('owners');

/** The status has the last contact to the minute, and an owner counts as present for a minute after it. */
const HEARD_MS = 120_000;
/** With one, that owner can cut the others off from each other. */
const MIN_EXPOSED_OWNERS = 2;
const EXPOSE =
  'Give a seat an address and a service in spec.seats of the Network, and propose an agreement with the new card.';

export function checkOwners({ networks, serverNow, where }: Facts): readonly Finding[] {
  if ('unknown' in networks) return networks.unknown === 'Forbidden' ? [unknown(whyUnknown(networks, 'networks'))] : [];
  return networks.value.filter(isJointNetwork).flatMap((network) => checkOne(network, serverNow, where));
}

function checkOne({ metadata: { name }, spec, status }: Network, now: number, where: string): readonly Finding[] {
  const owners = status?.owners ?? [];
  const us = owners.find((owner) => owner.name === spec.owner);
  const unsigned = warning(`Network ${name} has no agreement in force.`, `See kubectl describe net ${name} ${where}.`);
  if (us === undefined) return [unsigned];
  const init = `murmur network init ${name} --owner ${us.name} ${where}`.trim();
  const others = owners.filter((owner) => owner !== us);
  const reached =
    us.connected === 0
      ? [error(`No seat of ours in network ${name} is reporting.`, `See kubectl get vn ${where}.`)]
      : others.map((owner) => checkOwner(owner, us, `Owner ${owner.name} of network ${name}`, now, init));
  // Seats that collect signatures connect before there is one.
  const isCollecting = spec.collectSignatures === true && status?.agreement === undefined;
  return [...(isCollecting ? [unsigned] : []), ...reached, ...checkExposure(name, owners)];
}

/** @param init the command that writes the Secret of our proxy */
function checkOwner(owner: Owner, us: Owner, who: string, now: number, init: string): Finding {
  const { connected, seats, exposed, blocked, lastContact, problem } = owner;
  if (blocked === true)
    return warning(`${who} is blocked.`, 'To connect again, remove it from spec.blocked of the Network.');
  if (connected > 0) return ok(`${who} is connected with ${connected} of ${seats} seats.`);
  if (owner.indirect === true) return ok(`${who} only dials out, as we do, and is reached through another owner.`);
  // A seat reports the cause, a semicolon, and what to do.
  const [cause, ...advice] = problem?.split('; ') ?? [];
  const bothOnlyDial = exposed === 0 && us.exposed === 0;
  const why = bothOnlyDial
    ? 'both sides only dial'
    : exposed === 0
      ? 'it only dials, and has not reached our seats'
      : cause;
  const because = why === undefined ? '.' : `: ${why.replace(/\.$/, '')}.`;
  const first = advice.length === 0 || (exposed === 0 && !bothOnlyDial) ? '' : `${sentence(advice.join('; '))} `;
  const then = problem?.includes('spec.proxy')
    ? `This writes HTTPS_PROXY of your shell, and --ca-file, to that Secret: ${init}`
    : `Ask ${owner.name} to run murmur doctor, which shows its side.`;
  const fix = `${first}${then}`;
  if (lastContact !== undefined && now - Date.parse(lastContact) < HEARD_MS)
    return warning(
      `${who} is heard from, but not connected, so we exchange no models with it${because}`,
      bothOnlyDial ? EXPOSE : fix,
    );
  const since = lastContact === undefined ? '' : ` since ${lastContact}`;
  return error(`${who} cannot be reached${since}${because}`, fix);
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, '')}.`;

function checkExposure(name: string, owners: readonly Owner[]): readonly Finding[] {
  const exposed = owners.filter((owner) => owner.exposed !== 0);
  if (exposed.length >= MIN_EXPOSED_OWNERS || owners.length === 1) return [];
  const [only] = exposed;
  return [
    only === undefined
      ? error(`No owner of network ${name} exposes a seat, so none can connect.`, EXPOSE)
      : warning(
          `Only ${only.name} exposes a seat in network ${name}, so all connections depend on it.`,
          `Expose a seat of a second owner. ${EXPOSE}`,
        ),
  ];
}
