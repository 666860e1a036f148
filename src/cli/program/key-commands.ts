/** The commands for keys of validators and of the operator. */
import { type Command, Option } from 'commander';
import { withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

const keyOption = (): Option =>
  new Option('--key <kind>', 'stake: signs votes; identity: identifies the peer').choices(['stake', 'identity']);
const passwordOption = 'file whose first line is the password; - for standard input (default: ask)';

export function addKey(program: Command, io: Io): void {
  const key = program.command('key').description('List, back up, import and replace keys.');
  withExamples(key, [
    ['murmur key list', 'the keys of all validators'],
    ['murmur key export --out authority.yaml', 'back up the authority key, which signs charters'],
  ]);
  addList(key, io);
  addExport(key, io);
  addImport(key, io);
  addRotate(key, io);
  addRevoke(key, io);
  addConfirm(key, io);
}

function addList(key: Command, io: Io): void {
  const list = key.command('list').description('List the public keys of validators, and the Secrets with the keys.');
  withExamples(withOutput(withCluster(list)), [
    ['murmur key list -n vision', 'validators in another namespace'],
  ]).action(async (flags) => (await import('../commands/key/list.ts')).keyList(flags, io));
}

function addExport(key: Command, io: Io): void {
  const exported = key
    .command('export')
    .description(
      'Write a key of a validator to a file. Without a name: the authority key, which signs charters, as a Secret that ' +
        '`kubectl apply` restores.',
    )
    .argument('[validator]', 'name of the ValidatorNode')
    .requiredOption('--out <file>', 'file to create (mode 0600, never overwritten); - for standard output')
    .addOption(keyOption().default(undefined, 'stake'))
    .addOption(
      new Option(
        '--format <format>',
        'keystore: encrypted JSON of Ethereum, version 3; pem: PKCS #8, encrypted with --password-file; hex: not encrypted',
      )
        .choices(['keystore', 'pem', 'hex'])
        .default(undefined, 'keystore'),
    )
    .option('--password-file <file>', passwordOption);
  withExamples(withCluster(exported), [
    ['murmur key export --out authority.yaml', 'the authority key; store the file outside the cluster'],
    ['murmur key export --out - | age -r KEY > authority.age', 'encrypted, never in plain text on disk'],
    ['murmur key export flock-0 --out flock-0.json', "a validator's stake key, encrypted with a password"],
  ]).action(async (validator, flags) => (await import('../commands/key/export.ts')).keyExport(validator, flags, io));
}

function addImport(key: Command, io: Io): void {
  const imported = key
    .command('import')
    .description('Create a Secret with the key in a file, for a new ValidatorNode to name.')
    .argument('<file>', 'Ethereum keystore (version 3), PEM, 64 hex digits, or the bytes as in a Secret')
    .requiredOption('--secret <name>', 'name of the Secret; an existing one is not changed')
    .addOption(keyOption().default(undefined, 'what the file says, else stake'))
    .option('--password-file <file>', passwordOption);
  withExamples(withOutput(withCluster(imported)), [
    ['murmur key import UTC--2026-01-31--0123.json --secret my-stake', 'a file that geth has written'],
  ]).action(async (file, flags) => (await import('../commands/key/import.ts')).keyImport(file, flags, io));
}

function addRotate(key: Command, io: Io): void {
  const rotate = key
    .command('rotate')
    .description('Replace a key of a validator by a new one, which the old key confirms with a signature.')
    .argument('<validator>', 'name of the ValidatorNode')
    .addOption(keyOption().default(undefined, 'stake'));
  withExamples(withOutput(withCluster(rotate)), [['murmur key rotate flock-0', 'its pod restarts once']]).action(
    async (validator, flags) => (await import('../commands/key/rotate.ts')).keyRotate(validator, flags, io),
  );
}

function addRevoke(key: Command, io: Io): void {
  const revoke = key
    .command('revoke')
    .description('Revoke the stake key of a validator in this cluster, for example after a leak, and create a new one.')
    .argument('<validator>', 'name of the ValidatorNode')
    .option('--stop', 'create no new key: the validator stays stopped');
  withExamples(withOutput(withCluster(revoke)), [
    ['murmur key revoke flock-0', 'the validator restarts with a new key'],
  ]).action(async (validator, flags) => (await import('../commands/key/revoke.ts')).keyRevoke(validator, flags, io));
}

function addConfirm(key: Command, io: Io): void {
  const confirm = key
    .command('confirm')
    .description('Let a validator with a deposit vote again after a gap in the history of its votes.')
    .argument('<validator>', 'name of the ValidatorNode')
    .option('--yes', 'do not ask');
  withExamples(withOutput(withCluster(confirm)), [
    ['murmur key confirm flock-0', 'shows what is at risk, and asks first'],
  ]).action(async (validator, flags) => (await import('../commands/key/confirm.ts')).keyConfirm(validator, flags, io));
}
