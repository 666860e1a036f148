/** The commands about evidence against validators. */
import type { Command } from 'commander';
import { withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

export function addEvidence(program: Command, io: Io): void {
  const evidence = program
    .command('evidence')
    .description('Show, verify and submit proof that a validator has voted twice or cheated.');
  withExamples(evidence, [
    ['murmur evidence list', 'which validators there is evidence against'],
    ['murmur evidence verify proof.json', 'check the proof'],
  ]);
  const list = evidence.command('list').description('List the evidence that the validators of a namespace have.');
  withExamples(withOutput(withCluster(list)), [
    ['murmur evidence list', 'as a table'],
    ['murmur evidence list -o json', 'as JSON (docs/reference/cli.md describes the fields)'],
  ]).action(async (flags) => (await import('../commands/evidence/list.ts')).evidenceList(flags, io));
  const get = evidence
    .command('get')
    .description('Print one piece of evidence as JSON, with all that was signed.')
    .argument('<which>', 'id of the evidence, or name of the validator')
    .option('--out <file>', 'file to create (default: standard output)')
    .option('--api-key-file <file>', "for a forged answer: file with the model's API key (default: from its Secret)");
  withExamples(withCluster(get), [
    ['murmur evidence get flock-2 --out proof.json', 'the evidence against a validator'],
    ['murmur evidence get 3f1c... | murmur evidence verify -', 'get and verify it'],
  ]).action(async (which, flags) =>
    (await import('../commands/evidence/list.ts')).evidenceGet({ ...flags, which }, io),
  );
  const verify = evidence
    .command('verify')
    .description('Verify evidence in a file. Exit code 0: it is valid; 1: it proves nothing; 2: other input is needed.')
    .argument('<file>', 'JSON from `murmur evidence get`, or a file of a volume; - for standard input')
    .option('--data <file>', "for a false claim: the model's data file, unless it is built in")
    .option('--labels <file>', 'its file of labels, if it has one')
    .option('--from <file>', 'the file that architecture.from names')
    .option('--base <folder>', 'the files of the pretrained model')
    .option('--download', 'fetch missing files from the addresses in the evidence, which anybody may have chosen')
    .option(
      '--pulled <folder...>',
      'for a receipt: folders of `murmur pull` with its version and base (default: from the cluster)',
    )
    .option('--authority <peer id>', 'for a receipt: the authority that signs charters, as for `murmur pull`');
  withExamples(withOutput(withCluster(verify)), [
    ['murmur evidence verify proof.json', 'what it proves'],
    ['murmur evidence verify proof.json -o json', 'the same as JSON'],
    ['murmur evidence verify proof.json --data train.csv', 'repeat the update of a false claim with these data'],
  ]).action(async (file, flags) =>
    (await import('../commands/evidence/verify.ts')).evidenceVerify({ ...flags, file }, io),
  );
  const submit = evidence
    .command('submit')
    .description('Give evidence to the validators, which check it and pass it on.')
    .argument('<file>', 'a file that `murmur evidence verify` reads; - for standard input')
    .option('--yes', 'agree that the request of a forged answer becomes visible to all validators');
  withExamples(withOutput(withCluster(submit)), [
    ['murmur evidence submit proof.json', 'a double vote or a false claim'],
    ['murmur evidence submit proof.json --yes', 'a forged answer, which reveals its request'],
  ]).action(async (file, flags) =>
    (await import('../commands/evidence/submit.ts')).evidenceSubmit({ ...flags, file }, io),
  );
}
