import { PORTS } from '../../api/index.ts';
import { unlessForbidden } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { admitPeer, checkAcceptsUsers, checkName, removeMembership } from '../../client/user/admission.ts';
import { invitationText } from '../../client/user/invitation.ts';
import { type ModelConnection, type SessionOptions, withModel } from '../../client/user/join-overlay.ts';
import { Pod } from '../../lib/kube/index.ts';
import { addressText, generateIdentity } from '../../network/membership/index.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { writeKeyFile } from '../keys/key-file.ts';
import { printJson } from '../render/json.ts';

/** Flags of `murmur user invite`. */
export interface UserInviteFlags extends SessionOptions, OutputFlags {
  /** File to write; - for standard output. */
  readonly out: string;
  readonly name: string;
  /** Milliseconds. */
  readonly for: number;
  /** `validator=multiaddr`. */
  readonly address: readonly string[];
}

/**
 * Admits a user who has no access to the cluster: creates a key and a membership, and writes a file with all the user
 * needs to connect.
 */
export async function userInvite(flags: UserInviteFlags, io: Io): Promise<void> {
  checkName(flags.name);
  const given = new Map(flags.address.map(readAddress));
  const invited = await withModel(flags, io, async (scope) => {
    checkAcceptsUsers(scope);
    const { key, peerId } = await generateIdentity();
    const { entry, trusted } = await admitPeer(scope, { peerId, isNew: true }, flags, io);
    const network = `${scope.namespace}/${entry.network}`;
    const until = new Date(entry.until);
    const validators = trusted.charter.members.filter(({ role }) => role === 'validator');
    const unknown = [...given.keys()].filter((name) => !validators.some((one) => one.name === name));
    try {
      if (unknown.length > 0) {
        const names = validators.map(({ name }) => name).join(', ');
        throw usageError(`Network ${network} has no validator ${unknown.join(', ')}.`, `Choose from: ${names}.`);
      }
      const ways = await Promise.all(
        validators.map(async ({ name, peerId }) => [peerId, given.get(name) ?? (await podAddress(scope, name, io))]),
      );
      const addresses = Object.fromEntries(ways.filter(([, address]) => address !== undefined));
      const text = invitationText({
        ...{ network, model: flags.model, until, addresses },
        authority: trusted.authority.peerId,
        identity: key,
        charter: trusted.signed,
      });
      await writeKeyFile(flags.out, text, io, 'invitation');
      return { network, model: flags.model, peerId, name: flags.name, until: until.toISOString(), addresses };
    } catch (error) {
      await removeMembership(scope, entry, io);
      throw error;
    }
  });
  if (flags.out === '-') return;
  if (flags.output === 'json') return printJson(io.out, 'UserInvited', { ...invited, file: flags.out });
  const count = plural(Object.keys(invited.addresses).length, 'validator');
  io.out.write(
    `Wrote ${flags.out}, an invitation for ${flags.name}, valid until ${invited.until}. Anyone who has the file can use it: treat it like a password.\n` +
      `It contains the addresses of ${count}. The user's machine must be able to reach them (docs/guides/users.md).\n`,
  );
}

function readAddress(text: string): readonly [validator: string, address: string] {
  const [, validator = '', address = ''] = /^([^=]+)=(.+)$/.exec(text) ?? [];
  if (addressText.safeParse(address).success) return [validator, address];
  throw usageError(
    `"${text}" is not an address of a validator.`,
    'Write --address flock-0=/dns4/v0.example.org/tcp/30401',
  );
}

/** The pod's own address. It works if the pod network is reachable, as on the machine of an embedded cluster. */
async function podAddress(
  { client, namespace, listed }: ModelConnection,
  name: string,
  io: Io,
): Promise<string | undefined> {
  const pod = listed.nodes.find(({ metadata }) => metadata.name === name)?.status?.podName;
  if (pod === undefined) return undefined;
  const found = await unlessForbidden(client.find(Pod, { namespace, name: pod }, { signal: io.signal }));
  const ip = found?.status?.podIP;
  return ip === undefined ? undefined : `/${ip.includes(':') ? 'ip6' : 'ip4'}/${ip}/tcp/${PORTS.p2p}`;
}
