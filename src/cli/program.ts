/** The program `murmur` with all its commands. A command's code is imported when it runs, so that --help answers at once. */
import { Command } from 'commander';
import { releaseVersion } from '../client/folders.ts';
import { withExamples } from './flags.ts';
import type { Io } from './io.ts';
import { addChain } from './program/chain-commands.ts';
import { addDown, addStatus, addSystemd, addTop, addUi, addUp } from './program/cluster-commands.ts';
import { clusterFlagsAnywhere } from './program/cluster-flags.ts';
import { addEvidence } from './program/evidence-commands.ts';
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
import { addStake } from './program/stake-commands.ts';
import { addOwnData, addTrain } from './program/train-commands.ts';
import { addUpgrade } from './program/upgrade-commands.ts';
import { addUser } from './program/user-commands.ts';
import { addPromote, addRollback, addVersions } from './program/version-commands.ts';
import { addWorker } from './program/worker-commands.ts';

/** The program `murmur`, ready to parse. Parsing rejects with a CommanderError instead of ending the process. */
export function createProgram(io: Io): Command {
  const program = new Command('murmur')
    .description('Runs fleets of validators that train models together, on Kubernetes.')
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
  program.commandsGroup('Commands:');
  addTrain(program, io);
  addUp(program, io);
  addDown(program, io);
  addSystemd(program, io);
  addStatus(program, io);
  addTop(program, io);
  addUi(program, io);
  addUpgrade(program, io);
  addDoctor(program, io);
  addLogs(program, io);
  addPeers(program, io);
  addDrain(program, io);
  addSupportBundle(program, io);
  addData(program, io);
  addOwnData(program, io);
  addPredict(program, io);
  addEvaluate(program, io);
  addEmbed(program, io);
  addChat(program, io);
  addPlot(program, io);
  addSearch(program, io);
  addPull(program, io);
  addVersions(program, io);
  addRollback(program, io);
  addPromote(program, io);
  addUser(program, io);
  addWorker(program, io);
  addNetwork(program, io);
  addChain(program, io);
  addStake(program, io);
  addJob(program, io);
  addGovern(program, io);
  addProvenance(program, io);
  addKey(program, io);
  addEvidence(program, io);
  program.commandsGroup('Run in pods:');
  addOperator(program, io);
  addValidator(program, io);
  addSigner(program, io);
  addCode(program, io);
  addCheckGpu(program, io);
  addCluster(program, io);
  program.commandsGroup('More:');
  addHelp(program);
  addCompletion(program, io);
  pointToHelp(program, 'murmur');
  debugAnywhere(program);
  clusterFlagsAnywhere(program);
  return program;
}
