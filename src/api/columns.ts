import type { KindName } from './kinds.ts';

/** A column of `kubectl get`; priority 1 shows with `-o wide` only. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  readonly description?: string;
  readonly priority?: 0 | 1;
}

const text = (name: string, jsonPath: string, description?: string): Column => ({
  name,
  type: 'string',
  jsonPath,
  ...(description === undefined ? {} : { description }),
});
const number = (name: string, jsonPath: string, description?: string): Column => ({
  ...text(name, jsonPath, description),
  type: 'integer',
});
const wide = (column: Column): Column => ({ ...column, priority: 1 });
const AGE: Column = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };
const CHECKED: Column = {
  name: 'Checked',
  type: 'date',
  jsonPath: '.status.heartbeat.time',
  description: 'time since the operator has confirmed these figures; it keeps growing while the operator is away',
};

/** Columns of `kubectl get`. The age of a model is called Updates, since Age is that of the object. */
export const COLUMNS: Readonly<Record<KindName, readonly Column[]>> = {
  ValidatorNode: [
    text('Network', '.spec.network'),
    text('Ready', '.status.ready', 'yes, or no and the reason; kubectl describe has the fix'),
    number('Peers', '.status.peers', 'number of validators that it is connected to'),
    text('Chunks', '.status.chunks.summary', 'chunks that it holds / chunks assigned to it'),
    number('Updates', '.status.updates', 'training updates in its model'),
    text('Accuracy', '.status.models[0].accuracy', 'accuracy of its model on the held-out rows'),
    text('Reputation', '.status.reputation.score', 'how other validators rate it, from 0 to 1'),
    text('Version', '.status.version', 'release of the validator'),
    AGE,
    wide(text('Node', '.status.nodeName', 'node that the pod runs on')),
    wide(text('Peer-ID', '.status.peerId')),
    wide(text('Backend', '.status.backend', 'backend that it trains with')),
    wide(number('Stake', '.spec.stake.amount')),
    wide(text('Factor', '.status.stake.factor', 'how much its reputation lets its stake count, from 0.25 to 1')),
    wide(text('Weight', '.status.stake.votingWeight', 'its stake in the voting set times its factor')),
  ],
  ValidatorFleet: [
    number('Desired', '.spec.replicas'),
    number('Ready', '.status.readyReplicas'),
    number('Updated', '.status.updatedReplicas', 'validators that run the current template'),
    text('Version', '.status.currentVersion', 'hash of the template that all validators last ran'),
    AGE,
    CHECKED,
    wide(text('Network', '.spec.template.spec.network')),
    wide(text('State', '.status.ready', 'yes, or no and the reason')),
    wide(text('Sleep', '.status.sleep.phase', 'with spec.sleep: Needed, Idle or Asleep')),
  ],
  Model: [
    text('Network', '.spec.network'),
    text('Ready', '.status.ready', 'yes, or no and the reason; kubectl describe has the fix'),
    text('Accuracy', '.status.servedMetrics.accuracy', 'of the weights that answer, on the test rows'),
    text('Loss', '.status.servedMetrics.loss', 'of the weights that answer, on the test rows'),
    text('Divergence', '.status.divergence', "how far the validators' weights are apart"),
    number('Updates', '.status.updates', 'training updates in the model'),
    text('Version', '.status.shownVersion', 'the version that answers, or else the newest'),
    text('Replicated', '.status.shards.summary', 'fully replicated shards / all shards'),
    AGE,
    CHECKED,
    wide(text('To-Target', '.status.target.summary', 'time taken to reach the target, or the estimated time left')),
    wide(text('Served', '.status.servedVersion.short', 'certified version that answers requests for predictions')),
    wide(text('RMSE', '.status.servedMetrics.rmse', 'of the regression model that answers, on the test rows')),
    wide(text('R2', '.status.servedMetrics.r2', 'of the regression model that answers, on the test rows')),
    wide(
      text('Perplexity', '.status.servedMetrics.perplexity', 'of the language model that answers, on the test rows'),
    ),
    wide(text('Download', '.status.pretrained.download.summary', 'progress while validators get a pretrained model')),
    wide(number('Served-Number', '.status.servedVersion.age', 'number of the version that answers')),
    wide(number('Held-Back', '.status.heldBack.age', 'number of the version that serving.gate keeps from answering')),
    wide(text('Training-Accuracy', '.status.accuracy', 'of the weights in training; the lowest of all validators')),
    wide(text('Training-Loss', '.status.loss', 'of the weights in training; the mean of all validators')),
    wide(text('Newest', '.status.version.short', 'newest certified version')),
  ],
  ModelShard: [
    text('Model', '.spec.modelRef.name'),
    number('Shard', '.spec.index'),
    text('Ready', '.status.ready', 'yes, or no and the reason; kubectl describe has the fix'),
    number('Replicas', '.spec.replicas'),
    number('Available', '.status.availableReplicas', 'validators that hold every chunk'),
    text('Copied', '.status.copied', 'chunks copied / chunks in all copies'),
    number('Bytes', '.status.bytes', 'size of one copy'),
    AGE,
    text('Stage', '.status.stage.summary', 'with a pipeline: layers, the holders that run them, and their time'),
    wide(number('Chunks', '.status.chunks', 'chunks in one copy')),
    wide(text('Version', '.status.versionCid')),
  ],
  Network: [
    text('Owner', '.spec.owner'),
    number('Agreement', '.status.agreement.number', 'number of the agreement in force'),
    text('Connected', '.status.connected', 'owners that we are connected to / all owners'),
    number('Pending', '.status.pendingCount', 'agreements that lack signatures'),
    text('Ready', '.status.ready', 'yes, or no and the reason; kubectl describe has the fix'),
    AGE,
    CHECKED,
    wide(text('ID', '.status.agreement.id', 'digest of the first agreement')),
    wide(number('Period', '.status.chain.period', 'period of the last finalized block')),
    wide(text('Earned', '.status.chain.earned', 'tokens that our keys have earned')),
  ],
  StakeKeyReservation: [
    text('Namespace', '.spec.nodeRef.namespace'),
    text('Validator', '.spec.nodeRef.name'),
    AGE,
    wide(text('Public-Key', '.spec.publicKey')),
  ],
};
