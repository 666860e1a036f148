/** Series of a test in the notation of promtool: `0+1x90` grows by one a minute. */
type Series = Readonly<Record<string, string>>;

/** Series with which an alert fires, and others with which it does not. */
export interface AlertCase {
  readonly fires: Series;
  readonly silent: Series;
  /** Labels of the alert that fires, besides its severity. */
  readonly labels: Readonly<Record<string, string>>;
}

const node = { namespace: 'd', network: 'n', validator: 'v' };
const model = { namespace: 'd', network: 'n', model: 'm' };
const network = { namespace: 'd', network: 'n' };
const shard = { namespace: 'd', shard: 's' };
const fleet = { namespace: 'd', fleet: 'f' };
const pod = { namespace: 'd', pod: 'v' };
const ofModel = { namespace: 'd', model: 'm' };

const series = (name: string, labels: Readonly<Record<string, string>>): string =>
  `${name}{${Object.entries(labels)
    .map(([label, value]) => `${label}="${value}"`)
    .join(',')}}`;
/** One metric of one object: its values when the alert fires, and when it does not. */
const one = (labels: AlertCase['labels'], name: string, fires: string, silent: string, more = {}): AlertCase => ({
  labels,
  fires: { [series(name, { ...labels, ...more })]: fires },
  silent: { [series(name, { ...labels, ...more })]: silent },
});
/** Two series that are compared; the second is the same in both cases. */
const compared = (first: AlertCase, name: string, values: string, more = {}): AlertCase => {
  const other = { [series(name, { ...first.labels, ...more })]: values };
  return { ...first, fires: { ...first.fires, ...other }, silent: { ...first.silent, ...other } };
};

const work = (name: string, claimed: number, failed: number, credited: number): Series =>
  Object.fromEntries(
    Object.entries({ claimed, failed, credited }).map(([state, steps]) => [
      series('murmuration_validator_work_steps', { ...node, model: name, state }),
      `${steps}x120`,
    ]),
  );

export const stateOf = (phase: string, reason: string): string =>
  series('murmuration_model_state', { ...model, phase, reason });

const lease = 'leader_election_master_status{name="murmuration-operator"}';
const process = { job: 'metrics', instance: 'a' };
const ofOperator = (labels: AlertCase['labels'], name: string, fires: string, silent: string, more = {}): AlertCase => {
  const build = { [series('murmuration_build_info', process)]: '1x120' };
  const { fires: on, silent: off } = one(labels, name, fires, silent, { ...process, ...more });
  return { labels, fires: { ...on, ...build }, silent: { ...off, ...build } };
};
const requests = ofOperator({}, 'rest_client_requests_total', '0+10x120', '0+1x120', { code: '503' });
const answered = { [series('rest_client_requests_total', { ...process, code: '200' })]: '0+100x120' };
const unmet = (condition: string) => ({ condition });
const bucket = (le: string) => ({ le });
const slow = (name: string, limit: string, more = {}): AlertCase => ({
  labels: ofModel,
  fires: {
    [series(`${name}_bucket`, { ...ofModel, ...more, ...bucket(limit) })]: '0x120',
    [series(`${name}_bucket`, { ...ofModel, ...more, ...bucket('600') })]: '0+10x120',
    [series(`${name}_bucket`, { ...ofModel, ...more, ...bucket('+Inf') })]: '0+10x120',
  },
  silent: {
    [series(`${name}_bucket`, { ...ofModel, ...more, ...bucket(limit) })]: '0+10x120',
    [series(`${name}_bucket`, { ...ofModel, ...more, ...bucket('+Inf') })]: '0+10x120',
  },
});

/** Each alert is evaluated after 100 minutes. */
export const cases: Readonly<Record<string, AlertCase>> = {
  MurmurationOperatorAbsent: { labels: { name: 'murmuration-operator' }, fires: {}, silent: { [lease]: '0x120' } },
  MurmurationNoLeader: { labels: {}, fires: { [lease]: '0x120' }, silent: { [lease]: '1x120' } },
  MurmurationReconcileErrors: ofOperator(
    { controller: 'model' },
    'controller_runtime_reconcile_errors_total',
    '0+12x120',
    '0+1x120',
  ),
  MurmurationWorkerStuck: ofOperator(
    { controller: 'model' },
    'workqueue_longest_running_processor_seconds',
    '200x120',
    '1x120',
  ),
  MurmurationApiServerRefuses: {
    labels: {},
    fires: { ...requests.fires, ...answered },
    silent: { ...requests.silent, ...answered },
  },
  MurmurationFleetNotReady: compared(
    one(fleet, 'murmuration_fleet_replicas', '3x120', '4x120', { state: 'ready' }),
    'murmuration_fleet_replicas',
    '4x120',
    { state: 'wanted' },
  ),
  MurmurationUpgradeStopped: one(
    { ...fleet, reason: 'NotReady' },
    'murmuration_fleet_upgrade_regression_bool',
    '1x120',
    '0x120',
  ),
  MurmurationValidatorNotReady: one(node, 'murmuration_validator_ready_bool', '0x120', '1x120'),
  MurmurationValidatorSilent: one(node, 'murmuration_validator_report_timestamp_seconds', '0x120', '0+60x120'),
  MurmurationValidatorIsolated: (() => {
    const alone = compared(
      one(node, 'murmuration_validator_peers', '0x120', '1x120'),
      'murmuration_validator_ready_bool',
      '1x120',
    );
    const other = { [series('murmuration_validator_ready_bool', { ...node, validator: 'w' })]: '1x120' };
    return { ...alone, fires: { ...alone.fires, ...other }, silent: { ...alone.silent, ...other } };
  })(),
  MurmurationReputationLow: one(node, 'murmuration_validator_reputation_ratio', '0.1x120', '0.7x120', {
    part: 'score',
  }),
  MurmurationGpuNotUsed: {
    ...one({ ...node, reason: 'GpuNotUsed' }, 'murmuration_validator_unmet_condition', '1x120', '', {
      ...unmet('BackendReady'),
    }),
    silent: {
      [series('murmuration_validator_unmet_condition', { ...node, ...unmet('BackendReady'), reason: 'Pending' })]:
        '1x120',
      [series('murmuration_validator_unmet_condition', { ...node, ...unmet('Ready'), reason: 'NoPeers' })]: '1x120',
    },
  },
  MurmurationVolumeNearlyFull: compared(
    one(node, 'murmuration_validator_disk_bytes', '5x120', '50x120', { state: 'free' }),
    'murmuration_validator_disk_bytes',
    '95x120',
    { state: 'used' },
  ),
  MurmurationDoubleVote: one(node, 'murmuration_validator_double_vote_bool', '1x120', '0x120'),
  MurmurationValidatorConvicted: one(
    { ...node, reason: 'FalseClaim' },
    'murmuration_validator_convicted_bool',
    '1x120',
    '0x120',
  ),
  MurmurationAuditsFail: {
    labels: { ...node, model: 'm' },
    fires: work('m', 1000, 10, 600),
    // Model n has no credit yet, since too little was drawn.
    silent: { ...work('m', 1000, 1, 950), ...work('n', 1000, 0, 0) },
  },
  MurmurationHistoryGap: {
    labels: node,
    fires: {
      [series('murmuration_validator_unmet_condition', { ...node, condition: 'KeysReady', reason: 'HistoryGap' })]:
        '1x120',
    },
    silent: {
      [series('murmuration_validator_unmet_condition', { ...node, condition: 'KeysReady', reason: 'Pending' })]:
        '1x120',
    },
  },
  MurmurationSignerRefuses: {
    ...one({ ...pod, outcome: 'NotReady' }, 'murmuration_signatures_total', '0+1x120', '3x120'),
    silent: {
      [series('murmuration_signatures_total', { ...pod, outcome: 'DoubleVote' })]: '0+1x120',
      [series('murmuration_signatures_total', { ...pod, outcome: 'signed' })]: '0+1x120',
    },
  },
  MurmurationQuorumLost: one(model, 'murmuration_model_quorum_bool', '0x120', '1x120'),
  MurmurationNoNewVersion: compared(
    one(model, 'murmuration_version_timestamp_seconds', '0x120', '0+60x120'),
    'murmuration_model_updates',
    '0+10x120',
  ),
  MurmurationCertificationSlow: slow('murmuration_certification_seconds', '120'),
  MurmurationVersionsRejected: compared(
    one(ofModel, 'murmuration_votes_total', '0+3x120', '0+0.1x120', { verdict: 'reject' }),
    'murmuration_votes_total',
    '0+1x120',
    { verdict: 'accept' },
  ),
  MurmurationModelBlocked: {
    labels: model,
    fires: { [stateOf('Blocked', 'Unschedulable')]: '1x94 stale', [stateOf('Blocked', 'NoGpuFree')]: '_x95 1x25' },
    silent: { [stateOf('Asleep', 'Asleep')]: '1x120' },
  },
  MurmurationVersionLost: one(model, 'murmuration_model_unmet_condition', '_x95 1 stale', '1x60 stale', {
    condition: 'Replicated',
    reason: 'VersionLost',
  }),
  MurmurationModelNotLearning: one(model, 'murmuration_model_updates', '500x120', '0+10x120'),
  MurmurationValidatorsRefuseEachOther: one(
    { ...model, reason: 'WeightsRefused' },
    'murmuration_model_unmet_condition',
    '1x120',
    '1x2 stale',
    unmet('Cooperating'),
  ),
  MurmurationOwnerDistrusted: one(
    { ...model, member: 'north' },
    'murmuration_model_member_trust_ratio',
    '0x120',
    '1x120',
  ),
  MurmurationCodeGpuNotUsed: one(model, 'murmuration_model_unmet_condition', '1x120', '1x2 stale', {
    ...unmet('BackendReady'),
    reason: 'GpuNotUsed',
  }),
  MurmurationPrivacyBudgetSpent: one(model, 'murmuration_model_privacy_budget_spent_bool', '1x120', '0x120'),
  MurmurationAccuracyFell: one(model, 'murmuration_model_accuracy_ratio', '0.95x10 0.8x110', '0.95x10 0.93x110'),
  MurmurationModelsDrift: one(model, 'murmuration_model_divergence_ratio', '0.9x120', '0.02x120'),
  MurmurationShardLost: one(shard, 'murmuration_shard_lost_bool', '1x120', '0x120'),
  MurmurationShardUnderReplicated: compared(
    one(shard, 'murmuration_shard_replicas', '2x120', '3x120', { state: 'available' }),
    'murmuration_shard_replicas',
    '3x120',
    { state: 'wanted' },
  ),
  MurmurationChunksCorrupt: one(pod, 'murmuration_chunks_corrupt_total', '0x80 3x40', '3x120'),
  MurmurationCheckpointsFail: one({ ...pod, model: 'm' }, 'murmuration_checkpoints_total', '0+1x120', '5x120', {
    outcome: 'failed',
  }),
  MurmurationModelNotServed: one(
    { ...model, reason: 'ApiKeyMissing' },
    'murmuration_model_unmet_condition',
    '1x120',
    '1x60 stale',
    { condition: 'Serving' },
  ),
  MurmurationVersionHeldBack: {
    ...one({ ...model, reason: 'HeldBack' }, 'murmuration_model_unmet_condition', '1x120', '', unmet('Promoted')),
    silent: {
      [series('murmuration_model_unmet_condition', { ...model, ...unmet('Promoted'), reason: 'InProgress' })]: '1x120',
    },
  },
  MurmurationPredictionsFail: compared(
    one(ofModel, 'murmuration_prediction_seconds_count', '0+10x120', '0+1x120', { code: '503' }),
    'murmuration_prediction_seconds_count',
    '0+100x120',
    { code: '200' },
  ),
  MurmurationPredictionsSlow: slow('murmuration_prediction_seconds', '1', { code: '200' }),
  MurmurationOwnerUnreachable: one({ ...network, owner: 'b' }, 'murmuration_owner_reachable_bool', '0x120', '1x120'),
  MurmurationJointQuorumLost: one(network, 'murmuration_network_unmet_condition', '1x120', '1x60 stale', {
    condition: 'QuorumReachable',
    reason: 'QuorumLost',
  }),
  MurmurationNetworkStalled: one(
    { ...network, reason: 'SeatChanged' },
    'murmuration_network_unmet_condition',
    '1x120',
    '1x60 stale',
    unmet('SeatsReady'),
  ),
  MurmurationAgreementPending: one(network, 'murmuration_agreements_pending', '1x120', '0x120'),
  MurmurationChainNotConnected: one(
    { ...network, reason: 'WrongChain' },
    'murmuration_network_unmet_condition',
    '1x120',
    '1x60 stale',
    unmet('ChainConnected'),
  ),
  MurmurationGasLow: one(network, 'murmuration_network_unmet_condition', '1x120', '1x60 stale', unmet('GasAvailable')),
  MurmurationStatementsOverdue: one(
    network,
    'murmuration_network_unmet_condition',
    '1x120',
    '1x60 stale',
    unmet('StatementsSettled'),
  ),
  MurmurationBondAtRisk: one(network, 'murmuration_network_unmet_condition', '1x120', '1x60 stale', {
    condition: 'BondsSafe',
    reason: 'ChallengeNotFound',
  }),
  MurmurationBondLost: one(network, 'murmuration_chain_recently_lost_bonds', '1x120', '1x60 0x60'),
  MurmurationDepositPenalized: one(node, 'murmuration_validator_deposit_tokens', '100x90 99x30', '100x120', {
    state: 'Active',
  }),
};
