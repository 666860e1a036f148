# Alerts of Murmuration, as a rule file of Prometheus. With the Prometheus operator, set metrics.prometheusRule.enabled of the Helm chart.
# Series of objects are aggregated by max, since another operator may have led a moment ago.
# Alerts about models and shards are silent while their network is scaled to zero, and for five minutes more, in which the validators start.
# murmuration_model_state has the cause that commands and the web page show. It ends with its Model, while a range outlasts that.
groups:
  - name: murmuration-operator
    rules:
      - alert: MurmurationOperatorAbsent
        expr: >-
          absent(leader_election_master_status{name="murmuration-operator"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus reads no metrics of a Murmuration operator."
          description: "Fleets keep learning, serving and voting, but nothing is repaired, scaled or upgraded."
          runbook: docs/runbooks.md#murmurationoperatorabsent
      - alert: MurmurationNoLeader
        expr: >-
          max(leader_election_master_status{name="murmuration-operator"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Operators run, but none of them leads."
          description: "Nothing is repaired, scaled or upgraded."
          runbook: docs/runbooks.md#murmurationnoleader
      - alert: MurmurationReconcileErrors
        expr: >-
          sum by (controller) (rate(controller_runtime_reconcile_errors_total[5m]) and on (job, instance) murmuration_build_info) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The controller {{ $labels.controller }} keeps failing."
          description: "Some objects are not brought to the state that their specs ask for."
          runbook: docs/runbooks.md#murmurationreconcileerrors
      - alert: MurmurationWorkerStuck
        expr: >-
          max by (controller) (workqueue_longest_running_processor_seconds and on (job, instance) murmuration_build_info) > 120
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The controller {{ $labels.controller }} has worked on one object for more than two minutes."
          description: "Other objects of this kind may have to wait."
          runbook: docs/runbooks.md#murmurationworkerstuck
      - alert: MurmurationApiServerRefuses
        expr: >-
          sum(rate(rest_client_requests_total{code=~"<error>|4(01|03|29)|5.."}[5m]) and on (job, instance) murmuration_build_info) / sum(rate(rest_client_requests_total[5m]) and on (job, instance) murmuration_build_info) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The API server refuses more than 5 % of the requests of the operator, or does not answer them."
          description: "Changes are late or do not happen."
          runbook: docs/runbooks.md#murmurationapiserverrefuses
  - name: murmuration-fleet
    rules:
      - alert: MurmurationFleetNotReady
        expr: >-
          max by (namespace, fleet) (murmuration_fleet_replicas{state="ready"}) < max by (namespace, fleet) (murmuration_fleet_replicas{state="wanted"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Fleet {{ $labels.namespace }}/{{ $labels.fleet }} has fewer ready validators than it should have."
          description: "The fleet learns more slowly, and can bear fewer failures."
          runbook: docs/runbooks.md#murmurationfleetnotready
      - alert: MurmurationUpgradeStopped
        expr: >-
          max by (namespace, fleet, reason) (murmuration_fleet_upgrade_regression_bool) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The upgrade of fleet {{ $labels.namespace }}/{{ $labels.fleet }} was stopped: {{ $labels.reason }}."
          description: "The new release or spec made the first validators worse, so the others keep the old one."
          runbook: docs/runbooks.md#murmurationupgradestopped
      - alert: MurmurationValidatorNotReady
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_ready_bool) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Validator {{ $labels.namespace }}/{{ $labels.validator }} is not ready: {{ with printf `murmuration_validator_unmet_condition{condition="Ready",namespace="%s",validator="%s"}` $labels.namespace $labels.validator | query }}{{ . | first | label "reason" }}{{ end }}.'
          description: "The validator does not take part as it should."
          runbook: docs/runbooks.md#murmurationvalidatornotready
      - alert: MurmurationValidatorSilent
        expr: >-
          time() - max by (namespace, network, validator) (murmuration_validator_report_timestamp_seconds) > 120
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.validator }} has sent no report for two minutes."
          description: "It has stopped, hangs, or is cut off from the network. After two minutes its copies of models are made again elsewhere."
          runbook: docs/runbooks.md#murmurationvalidatorsilent
      - alert: MurmurationValidatorIsolated
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_peers) == 0 and on (namespace, network) count by (namespace, network) (murmuration_validator_ready_bool) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.validator }} is connected to no other validator."
          description: "It learns alone, and its votes do not reach the others."
          runbook: docs/runbooks.md#murmurationvalidatorisolated
      - alert: MurmurationReputationLow
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_reputation_ratio{part="score"}) < 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The other validators distrust {{ $labels.namespace }}/{{ $labels.validator }}."
          description: "Its models and reports are ignored."
          runbook: docs/runbooks.md#murmurationreputationlow
      - alert: MurmurationGpuNotUsed
        expr: >-
          max by (namespace, network, validator, reason) (murmuration_validator_unmet_condition{condition="BackendReady",reason!="Pending"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.validator }} was given a GPU and does not use it: {{ $labels.reason }}."
          description: "It trains on the CPU while it holds a GPU that others could use."
          runbook: docs/runbooks.md#murmurationgpunotused
      - alert: MurmurationVolumeNearlyFull
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_disk_bytes{state="free"}) / sum by (namespace, network, validator) (max by (namespace, network, validator, state) (murmuration_validator_disk_bytes)) < 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The volume of validator {{ $labels.namespace }}/{{ $labels.validator }} is more than 90 % full."
          description: "A full volume takes no more checkpoints and chunks, and the validator stops being ready."
          runbook: docs/runbooks.md#murmurationvolumenearlyfull
  - name: murmuration-trust
    rules:
      - alert: MurmurationDoubleVote
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_double_vote_bool) == 1
        labels:
          severity: critical
        annotations:
          summary: "The stake key of validator {{ $labels.namespace }}/{{ $labels.validator }} has voted for two versions of one height."
          description: "Two signers use the key, or it was stolen. The others no longer count on this validator."
          runbook: docs/runbooks.md#murmurationdoublevote
      - alert: MurmurationValidatorConvicted
        expr: >-
          max by (namespace, network, validator, reason) (murmuration_validator_convicted_bool) == 1
        labels:
          severity: critical
        annotations:
          summary: "There is evidence that validator {{ $labels.namespace }}/{{ $labels.validator }} has cheated: {{ $labels.reason }}."
          description: "It has signed an update or an answer that is wrong. The others no longer count on this validator."
          runbook: docs/runbooks.md#murmurationvalidatorconvicted
      - alert: MurmurationAuditsFail
        expr: >-
          max by (namespace, network, validator, model) (murmuration_validator_work_steps{state="credited"}) < 0.9 * max by (namespace, network, validator, model) (murmuration_validator_work_steps{state="claimed"}) and max by (namespace, network, validator, model) (murmuration_validator_work_steps{state="failed"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.validator }} fails audits of model {{ $labels.model }}."
          description: "Less than 90 % of the training that it claims is credited, and its reputation falls."
          runbook: docs/runbooks.md#murmurationauditsfail
      - alert: MurmurationHistoryGap
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_unmet_condition{condition="KeysReady",reason="HistoryGap"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.validator }} has stopped voting, to protect its deposit."
          description: "Its signer may not know all votes of its key. It waits until a person confirms, or replaces the key."
          runbook: docs/runbooks.md#murmurationhistorygap
      - alert: MurmurationSignerRefuses
        expr: >-
          sum by (namespace, pod, outcome) (increase(murmuration_signatures_total{outcome!="signed"}[15m])) > 3 unless on (namespace, pod) sum by (namespace, pod) (increase(murmuration_signatures_total{outcome="signed"}[15m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The signer of {{ $labels.namespace }}/{{ $labels.pod }} signs no votes: {{ $labels.outcome }}."
          description: "The validator learns and serves, but does not vote. If many are concerned, no version is certified."
          runbook: docs/runbooks.md#murmurationsignerrefuses
      - alert: MurmurationQuorumLost
        expr: >-
          max by (namespace, network, model) (murmuration_model_quorum_bool) == 0 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Too few validators report on model {{ $labels.namespace }}/{{ $labels.model }} to certify a version of it."
          description: 'Training continues, but there are no new versions.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationquorumlost
      - alert: MurmurationNoNewVersion
        expr: >-
          time() - max by (namespace, network, model) (murmuration_version_timestamp_seconds) > 3600 and max by (namespace, network, model) (delta(murmuration_model_updates[1h])) > 0 unless max by (namespace, network, model) (murmuration_model_code_version_overdue_bool) == 0 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Model {{ $labels.namespace }}/{{ $labels.model }} is being trained, but no version was certified for an hour."
          description: 'Users of certified versions get an old model.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationnonewversion
      - alert: MurmurationCertificationSlow
        expr: >-
          histogram_quantile(0.9, sum by (namespace, model, le) (rate(murmuration_certification_seconds_bucket[30m]))) > 120 and on (namespace, model) murmuration_model_state unless max by (namespace, model) (murmuration_model_code_version_overdue_bool) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Certifying a version of model {{ $labels.namespace }}/{{ $labels.model }} takes more than two minutes."
          description: "Validators vote late, or several proposals fail before one is accepted."
          runbook: docs/runbooks.md#murmurationcertificationslow
      - alert: MurmurationVersionsRejected
        expr: >-
          sum by (namespace, model) (rate(murmuration_votes_total{verdict="reject"}[30m])) / sum by (namespace, model) (rate(murmuration_votes_total[30m])) > 0.5 and on (namespace, model) murmuration_model_state
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Validators reject most proposed versions of model {{ $labels.namespace }}/{{ $labels.model }}."
          description: "The proposed versions are worse than the models of the others."
          runbook: docs/runbooks.md#murmurationversionsrejected
  - name: murmuration-model
    rules:
      # The reason is no label, since a change of it would start the 15 minutes again.
      - alert: MurmurationModelBlocked
        expr: >-
          max by (namespace, network, model) (murmuration_model_state{phase=~"Blocked|Unknown"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Model {{ $labels.namespace }}/{{ $labels.model }} cannot train or answer as its spec says."
          description: 'murmur status shows the fix.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationmodelblocked
      # A Model that trains again from the start may have a new version within seconds, but what it had learned is still lost.
      - alert: MurmurationVersionLost
        expr: >-
          max by (namespace, network, model) (max_over_time(murmuration_model_unmet_condition{reason="VersionLost"}[15m])) == 1 and max by (namespace, network, model) (murmuration_model_state)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A certified version of model {{ $labels.namespace }}/{{ $labels.model }} is lost."
          description: 'Chunks of it are on no volume any more.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationversionlost
      - alert: MurmurationModelNotLearning
        expr: >-
          max by (namespace, network, model) (delta(murmuration_model_updates[15m])) <= 0 and max by (namespace, network, model) (murmuration_model_state{phase=~"Training|Waiting|Blocked"}) unless max by (namespace, network, model) (murmuration_model_converged_bool) == 1 unless max by (namespace, network, model) (murmuration_model_early_stopped_bool) == 1 unless max by (namespace, network, model) (murmuration_model_code_training_bool) == 1 unless max by (namespace, network, model) (murmuration_model_privacy_budget_spent_bool) == 1 unless max by (namespace, network, model) (murmuration_model_unmet_condition{reason=~"JobPaused|Suspended|Asleep"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Model {{ $labels.namespace }}/{{ $labels.model }} has got no training update for 15 minutes."
          description: 'No validator trains it.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationmodelnotlearning
      # A finished run keeps its condition, so refused weights alone alert only for a day.
      - alert: MurmurationValidatorsRefuseEachOther
        expr: >-
          max by (namespace, network, model, reason) (murmuration_model_unmet_condition{condition="Cooperating"}) == 1 unless max by (namespace, network, model, reason) (murmuration_model_unmet_condition{reason="WeightsRefused"} offset 1d) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Validators of model {{ $labels.namespace }}/{{ $labels.model }} keep refusing each other: {{ $labels.reason }}."
          description: "Condition Cooperating of the Model says who refuses whom. Sites that just differ need a new Model with learning.commonRounds."
          runbook: docs/runbooks.md#murmurationvalidatorsrefuseeachother
      - alert: MurmurationOwnerDistrusted
        expr: >-
          min by (namespace, network, model, member) (murmuration_model_member_trust_ratio) < 0.5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The changes of {{ $labels.member }} keep doing harm to model {{ $labels.namespace }}/{{ $labels.model }}."
          description: "Its share in the rounds is lowered, so the model learns little or nothing from its rows."
          runbook: docs/runbooks.md#murmurationownerdistrusted
      - alert: MurmurationCodeGpuNotUsed
        expr: >-
          max by (namespace, network, model) (murmuration_model_unmet_condition{condition="BackendReady",reason="GpuNotUsed"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The code of model {{ $labels.namespace }}/{{ $labels.model }} holds a GPU and does not use it."
          description: "It trains on the CPU, which is slow, while others could use the GPU."
          runbook: docs/runbooks.md#murmurationcodegpunotused
      - alert: MurmurationPrivacyBudgetSpent
        expr: >-
          max by (namespace, network, model) (murmuration_model_privacy_budget_spent_bool) == 1 unless max by (namespace, network, model) (murmuration_model_converged_bool) == 1 unless max by (namespace, network, model) (murmuration_model_privacy_budget_spent_bool offset 1d) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Model {{ $labels.namespace }}/{{ $labels.model }} has spent its privacy budget."
          description: "It is still served, but the rows of this cluster no longer train it."
          runbook: docs/runbooks.md#murmurationprivacybudgetspent
      - alert: MurmurationAccuracyFell
        expr: >-
          max by (namespace, network, model) (max_over_time(murmuration_model_accuracy_ratio{network!=""}[1d])) - max by (namespace, network, model) (murmuration_model_accuracy_ratio{network!=""}) > 0.05 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The accuracy of model {{ $labels.namespace }}/{{ $labels.model }} is more than 0.05 below the best of the last day."
          description: "The lowest accuracy of all validators counts, so one of them may be the cause."
          runbook: docs/runbooks.md#murmurationaccuracyfell
      - alert: MurmurationModelsDrift
        expr: >-
          max by (namespace, network, model) (murmuration_model_divergence_ratio{network!=""}) > 0.5 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The validators' weights of model {{ $labels.namespace }}/{{ $labels.model }} are far apart."
          description: "The validators learn different models."
          runbook: docs/runbooks.md#murmurationmodelsdrift
      - alert: MurmurationShardLost
        expr: >-
          max by (namespace, shard) (murmuration_shard_lost_bool) == 1 unless on (namespace, shard) max_over_time(murmuration_shard_scaled_to_zero_bool[5m]) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No live validator has a complete copy of shard {{ $labels.namespace }}/{{ $labels.shard }}."
          description: "The certified version cannot be read until a copy returns."
          runbook: docs/runbooks.md#murmurationshardlost
      - alert: MurmurationShardUnderReplicated
        expr: >-
          max by (namespace, shard) (murmuration_shard_replicas{state="available"}) < max by (namespace, shard) (murmuration_shard_replicas{state="wanted"}) unless on (namespace, shard) max_over_time(murmuration_shard_scaled_to_zero_bool[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Shard {{ $labels.namespace }}/{{ $labels.shard }} has too few copies."
          description: "The loss of more validators could lose the version."
          runbook: docs/runbooks.md#murmurationshardunderreplicated
      - alert: MurmurationChunksCorrupt
        expr: >-
          sum by (namespace, pod) (increase(murmuration_chunks_corrupt_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.pod }} has found damaged files on its volume."
          description: "The files are deleted and fetched again, but the disk may be failing."
          runbook: docs/runbooks.md#murmurationchunkscorrupt
      - alert: MurmurationCheckpointsFail
        expr: >-
          sum by (namespace, pod, model) (increase(murmuration_checkpoints_total{outcome="failed"}[15m])) > 3
        labels:
          severity: warning
        annotations:
          summary: "Validator {{ $labels.namespace }}/{{ $labels.pod }} cannot save checkpoints of model {{ $labels.model }}."
          description: "A restart would lose what it has learned since the last one."
          runbook: docs/runbooks.md#murmurationcheckpointsfail
  - name: murmuration-serving
    rules:
      - alert: MurmurationModelNotServed
        expr: >-
          max by (namespace, network, model, reason) (murmuration_model_unmet_condition{condition="Serving", reason=~"ApiKey.*|VersionNotFound|ValidatorsOutdated|NameTaken|Forbidden|Hub.*|Pretrained.*|InsufficientMemory|VolumeFull"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Model {{ $labels.namespace }}/{{ $labels.model }} is not served as its spec says: {{ $labels.reason }}."
          description: 'Its API key, its pinned version, its pretrained model or its Service has a problem.{{ with printf `murmuration_model_state{namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} Its state is {{ . | first | label "phase" }}: {{ . | first | label "reason" }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationmodelnotserved
      - alert: MurmurationVersionHeldBack
        expr: >-
          max by (namespace, network, model, reason) (murmuration_model_unmet_condition{condition="Promoted", reason=~"HeldBack|PromotionRequired"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A new version of model {{ $labels.namespace }}/{{ $labels.model }} does not answer: {{ $labels.reason }}."
          description: 'The earlier version still answers.{{ with printf `murmuration_held_back_version_test_metric{figure="value",namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} The new one has {{ . | first | label "metric" }} {{ . | first | value }}.{{ end }}{{ with printf `murmuration_held_back_version_test_metric{figure="needed",namespace="%s",model="%s"}` $labels.namespace $labels.model | query }} It needs {{ . | first | value }}.{{ end }}'
          runbook: docs/runbooks.md#murmurationversionheldback
      - alert: MurmurationPredictionsFail
        expr: >-
          sum by (namespace, model) (rate(murmuration_prediction_seconds_count{code=~"5.."}[5m])) / sum by (namespace, model) (rate(murmuration_prediction_seconds_count[5m])) > 0.05
          or sum by (namespace, model) (rate(murmuration_completion_seconds_count{code=~"5.."}[5m])) / sum by (namespace, model) (rate(murmuration_completion_seconds_count[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than 5 % of the predictions of model {{ $labels.namespace }}/{{ $labels.model }} fail."
          description: "Validators answer with 5xx: the model is not loaded, or the training worker restarts."
          runbook: docs/runbooks.md#murmurationpredictionsfail
      - alert: MurmurationPredictionsSlow
        expr: >-
          histogram_quantile(0.95, sum by (namespace, model, le) (rate(murmuration_prediction_seconds_bucket{code="200"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Predictions of model {{ $labels.namespace }}/{{ $labels.model }} take more than a second."
          description: "Training and predictions share the CPU of a validator."
          runbook: docs/runbooks.md#murmurationpredictionsslow
  - name: murmuration-joint-networks
    rules:
      - alert: MurmurationOwnerUnreachable
        expr: >-
          max by (namespace, network, owner) (murmuration_owner_reachable_bool) == 0 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Network {{ $labels.namespace }}/{{ $labels.network }} does not hear from owner {{ $labels.owner }}."
          description: "Its seats are down, or cannot be reached, directly or through other owners."
          runbook: docs/runbooks.md#murmurationownerunreachable
      - alert: MurmurationJointQuorumLost
        expr: >-
          max by (namespace, network) (murmuration_network_unmet_condition{condition="QuorumReachable", reason=~"QuorumLost|NoReports"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Joint network {{ $labels.namespace }}/{{ $labels.network }} cannot certify versions."
          description: "The seats that ours hear from have too little weight. Serving and gossip continue, but rounds wait."
          runbook: docs/runbooks.md#murmurationjointquorumlost
      - alert: MurmurationNetworkStalled
        expr: >-
          max by (namespace, network, reason) (murmuration_network_unmet_condition{reason=~"SeatMissing|SeatChanged|AddressMissing|AgreementRefused|AgreementsConflict|ModelInTheWay|NotInAgreement|NameTaken|SpecInvalid|Forbidden"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Network {{ $labels.namespace }}/{{ $labels.network }} needs an administrator: {{ $labels.reason }}."
          description: "A seat, an agreement or an agreed model has a problem that the operator cannot fix."
          runbook: docs/runbooks.md#murmurationnetworkstalled
      - alert: MurmurationAgreementPending
        expr: >-
          max by (namespace, network) (murmuration_agreements_pending) > 0
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "An agreement of network {{ $labels.namespace }}/{{ $labels.network }} is waiting for signatures."
          description: "An owner has proposed a change, which takes effect only when it is signed."
          runbook: docs/runbooks.md#murmurationagreementpending
  - name: murmuration-chains
    rules:
      - alert: MurmurationChainNotConnected
        expr: >-
          max by (namespace, network, reason) (murmuration_network_unmet_condition{condition="ChainConnected"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Network {{ $labels.namespace }}/{{ $labels.network }} cannot use its chain: {{ $labels.reason }}."
          description: "Learning, voting and serving continue, but the operator sends no statements, evidence or answers to challenges."
          runbook: docs/runbooks.md#murmurationchainnotconnected
      - alert: MurmurationGasLow
        expr: >-
          max by (namespace, network) (murmuration_network_unmet_condition{condition="GasAvailable"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The gas account of network {{ $labels.namespace }}/{{ $labels.network }} cannot pay for transactions."
          description: "Its balance is low, or its Secret cannot be used. Pay is not collected, and storage challenges are not answered."
          runbook: docs/runbooks.md#murmurationgaslow
      - alert: MurmurationStatementsOverdue
        expr: >-
          max by (namespace, network) (murmuration_network_unmet_condition{condition="StatementsSettled"}) == 1 unless on (namespace, network) max_over_time(murmuration_network_scaled_to_zero_bool[5m]) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The statements of network {{ $labels.namespace }}/{{ $labels.network }} are overdue."
          description: "Work is paid only if a statement arrives before its job can be closed."
          runbook: docs/runbooks.md#murmurationstatementsoverdue
      - alert: MurmurationBondAtRisk
        expr: >-
          max by (namespace, network) (murmuration_network_unmet_condition{condition="BondsSafe", reason=~"CannotAnswer|ChallengeNotFound|ChallengeUnanswered"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Network {{ $labels.namespace }}/{{ $labels.network }} may lose a bond for storage."
          description: "A challenge is not found or not answered, or the operator could not answer one. The bond is lost after one period."
          runbook: docs/runbooks.md#murmurationbondatrisk
      - alert: MurmurationBondLost
        expr: >-
          max by (namespace, network) (murmuration_chain_recently_lost_bonds) > 0
        labels:
          severity: warning
        annotations:
          summary: "Network {{ $labels.namespace }}/{{ $labels.network }} has lost a bond."
          description: "A key has missed a challenge, or abandoned a job. The alert ends after a day."
          runbook: docs/runbooks.md#murmurationbondlost
      - alert: MurmurationDepositPenalized
        expr: >-
          max by (namespace, network, validator) (murmuration_validator_deposit_tokens{state=~"Active|Leaving|Slashed"}) < max by (namespace, network, validator) (max_over_time(murmuration_validator_deposit_tokens[1h]))
        labels:
          severity: critical
        annotations:
          summary: "The deposit of validator {{ $labels.namespace }}/{{ $labels.validator }} has lost tokens."
          description: "It was slashed for a double vote, or a statement had a verdict against it."
          runbook: docs/runbooks.md#murmurationdepositpenalized
