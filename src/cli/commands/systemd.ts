import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename, isAbsolute, join, resolve } from 'node:path';
import { dataFolder, dataPath, SALT_SECRET } from '../../client/data-folder.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { cacheFolder } from '../../client/folders.ts';
import { makeFolderSync } from '../../lib/disk/index.ts';
import { clusterExists, clusterPaths, folderName } from '../cluster/embedded-paths.ts';
import { ownProgram } from '../cluster/own-image.ts';
import type { Io } from '../io.ts';
import { type Account, checkReadable, findAccount, unitEnv } from '../systemd/account.ts';
import { enableCommands } from '../systemd/enable-commands.ts';
import { unitFile } from '../systemd/unit-file.ts';
import { listUnits, UNIT_NAME, unitName, unitOf } from '../systemd/units.ts';
import { refuseIfUnit } from '../systemd/use-unit.ts';
import { existingCluster } from '../up/choose-cluster.ts';
import { checkName } from '../up/settings.ts';

/** Flags of `murmur systemd`. */
export interface SystemdFlags {
  readonly name: string;
  readonly user?: string;
  readonly out?: string;
}

/** Writes the unit of an embedded cluster, and prints the commands that enable it. It needs no privileges, and starts nothing. */
export async function systemd({ name, user, out }: SystemdFlags, io: Io): Promise<void> {
  checkName(name);
  const file = resolve(io.folder, out ?? unitName(name));
  if (!UNIT_NAME.test(basename(file)))
    throw usageError(
      `Other commands would not find a unit named ${basename(file)}.`,
      'Name the file murmuration.service or murmuration-NAME.service, in lower case.',
    );
  if ((await existingCluster(name, io.env)) === 'kind')
    throw usageError(`The cluster "${name}" is a kind cluster, and not an embedded one.`, 'Choose another --name.');
  const account = await findAccount(user, io.env);
  const isCaller = account.kind === 'caller';
  const given = io.env.MURMURATION_CACHE;
  const apart = given === undefined ? {} : { MURMURATION_CACHE: resolve(io.folder, given) };
  const ownEnv = { ...io.env, ...apart };
  const env = isCaller ? ownEnv : { HOME: account.home };
  const own = clusterPaths(name, ownEnv);
  // The unit itself takes a cluster out of its user's cache.
  const folder = join(dataFolder(env), folderName(name));
  const cached = join(cacheFolder(env), folderName(name));
  const program = ownProgram();
  checkReadable(program.filter(isAbsolute), account);
  await checkUnits(basename(file), [folder, cached], io);
  const isMoved = !isCaller && clusterExists(own);
  if (isMoved) await refuseIfUnit(own, io.env);

  const { kept, leftOut } = unitEnv(account, io.env);
  const writable = [dataFolder(env), cacheFolder(env)];
  const text = unitFile({
    name,
    user: account.name,
    program,
    writable,
    folder,
    env: { ...kept, ...(isCaller && apart) },
  });
  try {
    await writeFile(file, text);
    if (isCaller) makeFolderSync(folder);
  } catch (error) {
    const { path = file } = error as NodeJS.ErrnoException;
    throw failed(`${path} cannot be written: ${fileReason(error)}.`, 'Check --out and MURMURATION_CACHE.');
  }
  const files = [dataPath(SALT_SECRET, ownEnv)].filter(existsSync);
  const moved = isMoved ? { paths: own, files } : undefined;
  io.note(`Wrote ${file}. It runs the cluster in ${folder}, as the user ${account.name}.`);
  for (const line of notes(account, leftOut, basename(file, '.service'))) io.note(line);
  io.note(`These commands ${isMoved ? 'move your cluster there, and ' : ''}start it now and at every boot:`);
  io.out.write(`${enableCommands({ file, account, paths: { name, folder }, moved, program })}\n`);
}

/** @throws CommandError if the unit would replace that of another cluster, or be the second of this one */
async function checkUnits(id: string, folders: readonly string[], { env }: Io): Promise<void> {
  const units = await listUnits(env);
  const [present, namesake] = [
    folders.flatMap((one) => unitOf(units, one) ?? [])[0],
    units.find((unit) => unit.id === id),
  ];
  if (present !== undefined && present.id !== id)
    throw failed(`The unit ${present.id} runs this cluster already.`, `To write it again, add: --out ${present.id}`);
  if (present === undefined && namesake !== undefined)
    throw failed(
      `The unit ${id} runs the cluster in ${namesake.folder}.`,
      `For a second unit, add --out murmuration-second.service. To replace the first: sudo systemctl disable --now ${id}`,
    );
}

const notes = ({ name, kind }: Account, leftOut: readonly string[], unit: string): readonly string[] => [
  'It does not isolate pods: training code can read the keys and all other files of that user. For isolation, use k3s with the chart.',
  ...(name === 'root' ? ['The cluster does not need root. To give it a user of its own, add: --user murmuration'] : []),
  ...(kind === 'caller' ? [] : [`Afterwards, run all murmur commands as that user: sudo -iu ${name}`]),
  ...(leftOut.length === 0
    ? []
    : [
        `Everybody can read a unit, so it lacks ${leftOut.join(', ')}. What downloads or your code need belongs in /etc/default/${unit}.`,
      ]),
];
