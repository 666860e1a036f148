/** The user that a unit runs as, and what that user gets of the caller's environment. */
import { execFile } from 'node:child_process';
import { realpathSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { delimiter, dirname, isAbsolute } from 'node:path';
import { promisify } from 'node:util';
import { failed, usageError } from '../../client/errors.ts';
import { inheritedEnv, userEnv } from '../../embedded/index.ts';
import type { Io } from '../io.ts';

export interface Account {
  readonly name: string;
  readonly home: string;
  /** caller: the user who runs this command. new: it has yet to be created. */
  readonly kind: 'caller' | 'other' | 'new';
}

const USUAL_PATH = '/usr/local/bin:/usr/bin:/bin';

/** @param wanted default: the caller @throws CommandError */
export async function findAccount(wanted: string | undefined, env: Io['env']): Promise<Account> {
  const { username, homedir } = userInfo();
  const name = wanted ?? username;
  // Accounts of a Windows domain have names such as `ann@example.org`.
  if (!/^[a-z_][\w.@-]{0,63}$/i.test(name))
    throw usageError(`"${name}" is not a user name that a unit can have.`, 'Give another: --user murmuration');
  if (name === username) return { name, home: env.HOME ?? homedir, kind: 'caller' };
  const home = await promisify(execFile)('getent', ['passwd', name], { env }).then(
    ({ stdout }) => stdout.split(':')[5],
    () => undefined, // there is no such user
  );
  if (home === undefined) return { name, home: `/var/lib/${name}`, kind: 'new' };
  if (isAbsolute(home) && !['/', '/nonexistent'].includes(home)) return { name, home, kind: 'other' };
  throw usageError(`The user ${name} has no home folder.`, 'Name a user that has one, or a new one.');
}

/** @throws CommandError if other users cannot reach one of these files, as in most home folders */
export function checkReadable(files: readonly string[], { name, kind }: Account): void {
  if (kind === 'caller') return;
  for (const file of files) {
    for (let at = realpathSync(file); at !== '/'; at = dirname(at)) {
      const found = statSync(at);
      if ((found.mode & (found.isDirectory() ? 0o001 : 0o004)) !== 0) continue;
      throw failed(
        `The user ${name} could not run ${file}, since ${at} is closed to other users.`,
        'Install Node and murmur for all users, as in /usr/local or /opt. Or run this without --user, as the user that the cluster is for.',
      );
    }
  }
}

/**
 * The variables of the unit, and the names of those that pods of `murmur up` would get besides. Those are left out since they may have
 * passwords, or belong to this login.
 */
export function unitEnv(
  { home, kind }: Account,
  env: Io['env'],
): { readonly kept: Readonly<Record<string, string>>; readonly leftOut: readonly string[] } {
  const { PATH = USUAL_PATH, ...inherited } = inheritedEnv(env);
  const plain = Object.entries(inherited).filter(([name]) => !name.endsWith('_PROXY'));
  const path = (kind === 'caller' ? PATH : USUAL_PATH).split(delimiter).filter(isAbsolute).join(delimiter);
  // The user may not be able to write a bundle into the checkout.
  const kept = { HOME: home, PATH: path, ...Object.fromEntries(plain), MURMURATION_BUNDLE: 'off' };
  const leftOut = Object.keys({ ...inherited, ...userEnv(env, 1) })
    .filter((name) => !(name in kept) && (env[name] ?? env[name.toLowerCase()]) !== undefined)
    .filter((name) => !/^(USER|LOGNAME|TMPDIR|LANGUAGE|(LC|XDG)_\w+)$/.test(name));
  return { kept, leftOut };
}
