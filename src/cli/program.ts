/** The program `murmur` with all its commands. A command's code is imported when it runs, so that --help answers at once. */
import { Command } from 'commander';
import { releaseVersion } from '../client/folders.ts';
import { withExamples } from './flags.ts';
import type { Io } from './io.ts';
import { addChain } from './program/chain-commands.ts';
import { addDown, addStatus, addSystemd, addTop, addUi, addUp } from './program/cluster-commands.ts';
import { clusterFlagsAnywhere } from './program/cluster-flags.ts';
import { addEvidence } from './program/evidence-commands.ts';
import { groupFlags } from './program/flag-groups.ts';
import { addGovern } from './program/govern-commands.ts';
import { addHelp, debugAnywhere, pointToHelp } from './program/help.ts';
import { addJob } from './program/job-commands.ts';
import { addKey } from './program/key-commands.ts';
import { addDoctor, addDrain, addLogs, addPeers, addSupportBundle } from './program/maintenance-commands.ts';
import { addData, addEvaluate, addPlot, addPredict, addPull, addSearch } from './program/model-commands.ts';
import { addNetwork } from './program/network-commands.ts';
import { addCheckGpu, addCluster, addCode, addOperator, addSigner, addValidator } from './program/pod-commands.ts';
import { addChat, addEmbed } from './program/pretrained-commands.ts';
import { addProvenance } from './program/result-commands.ts';
import { addCompletion } from './program/shell-commands.ts';
import { addSimulate } from './program/simulate-command.ts';
import { addStake } from './program/stake-commands.ts';
import { addOwnData, addTrain } from './program/train-commands.ts';
import { addUpgrade } from './program/upgrade-commands.ts';
import { addUser } from './program/user-commands.ts';
import { addPromote, addRollback, addVersions } from './program/version-commands.ts';
import { addWorker } from './program/worker-commands.ts';

/** The commands, under their headings in --help. */
const COMMANDS: Readonly<Record<string, readonly ((program: Command, io: Io) => void)[]>> = {
  'Train a model:': [addTrain, addSimulate, addData, addOwnData, addPlot],
  'Use a model:': [addPredict, addChat, addEmbed, addEvaluate, addPull, addSearch],
  'Choose the version that answers:': [addVersions, addRollback, addPromote],
  'Train with others:': [addNetwork, addWorker, addUser, addEvidence],
  'Run a cluster:': [addUp, addDown, addSystemd, addUpgrade, addDrain, addKey],
  'Watch it, and find what is wrong:': [addStatus, addTop, addUi, addDoctor, addLogs, addPeers, addSupportBundle],
  'Buy and sell training (experimental):': [addChain, addStake, addJob, addProvenance, addGovern],
  'Run in pods:': [addOperator, addValidator, addSigner, addCode, addCheckGpu, addCluster],
};

/** The program `murmur`, ready to parse. Parsing rejects with a CommanderError instead of ending the process. */
export function createProgram(io: Io): Command {
  const program = new Command('murmur')
    .description('Federated learning without a server: fleets of validators train models together, on Kubernetes.')
    .version(releaseVersion(), '-V, --version', 'print the version')
    .option('--debug', 'print stack traces and log more')
    .configureOutput({
      writeOut: (text) => void io.out.write(text),
      writeErr: (text) => void io.err.write(text.replace(/^error: /, 'murmur: ')),
    })
    .helpCommand(false)
    // Flags after a command belong to that command: `pull --version` is not `murmur --version`.
    .enablePositionalOptions()
    .exitOverride();
  withExamples(program, [
    ['murmur up', 'create a cluster with a fleet that learns a model'],
    ['murmur train FILE', 'train a model on your own file'],
    ['murmur status', 'show models, validators and problems'],
  ]);
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading);
    for (const add of commands) add(program, io);
  }
  program.commandsGroup('More:');
  addHelp(program);
  addCompletion(program, io);
  groupFlags(program);
  pointToHelp(program, 'murmur');
  debugAnywhere(program);
  clusterFlagsAnywhere(program);
  return program;
}
