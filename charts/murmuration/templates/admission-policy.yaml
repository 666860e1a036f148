{{- with $apiVersion := include "murmuration.admissionApi" . }}
{{- $name := printf "%s-secrets" (include "murmuration.fullname" $) }}
{{- $labels := include "murmuration.labels" $ }}
{{- $annotations := include "murmuration.annotations" (dict "root" $) }}
{{- /* Each field that names a Secret, with the fields that decide where it goes. */}}
{{- $references := dict
  "chain.rpcSecretRef" list
  "chain.gasAccount.secretRef" (list "chain.rpc" "chain.rpcSecretRef" "chain.chainId" "chain.contracts")
  "proxy.secretRef" list
  "identity.secretRef" list
  "stake.keySecretRef" list
}}
{{- range $field, $destinations := include "murmuration.modelSecrets" $ | fromYaml }}
{{- $_ := set $references $field $destinations }}
{{- end }}
# The operator mounts the Secrets that a spec names, so the author must be allowed to read them. Only changes are checked.
apiVersion: {{ $apiVersion }}
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  failurePolicy: Fail
  matchConstraints:
    {{- with $.Values.watchNamespaces }}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}
    {{- end }}
    resourceRules:
      - apiGroups: [murmuration.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [models, networks, validatorfleets, validatornodes]
  variables:
    # The spec, or for a fleet that of its validators.
    - name: now
      expression: dyn(object).?spec.?template.?spec.or(dyn(object).?spec).orValue(dyn({}))
    - name: before
      expression: "oldObject == null ? dyn({}) : dyn(oldObject).?spec.?template.?spec.or(dyn(oldObject).?spec).orValue(dyn({}))"
    # Changed fields with which a pod could run another program, mount a Secret, or send its tokens through a proxy.
    - name: podChanges
      expression: >-
        (has(variables.now.image) && variables.now.?image != variables.before.?image ? ['image'] : []) +
        (variables.now.?vllm.?image.hasValue() && variables.now.?vllm.?image != variables.before.?vllm.?image ? ['vllm.image'] : []) +
        (variables.now.?grants.orValue([]).all(grant, grant in variables.before.?grants.orValue([])) ? [] : ['grants']) +
        (variables.now.?runtimes.orValue([]).all(runtime, runtime in variables.before.?runtimes.orValue([])) ? [] : ['runtimes']) +
        variables.now.?podTemplate.?spec.orValue({}).filter(field,
        !(field in ['affinity', 'nodeName', 'nodeSelector', 'priorityClassName', 'runtimeClassName', 'schedulerName',
        'terminationGracePeriodSeconds', 'tolerations', 'topologySpreadConstraints']) &&
        variables.now.podTemplate.spec[?field] != variables.before.?podTemplate.?spec[?field]
        ).map(field, 'podTemplate.spec.' + field)
  validations:
    {{- range $field, $destinations := $references }}
    - expression: >-
        !variables.now.?{{ replace "." ".?" $field }}.hasValue() ||
        {{- range $i, $path := prepend $destinations $field }}
        {{ if $i }}&& {{ end }}variables.now.?{{ replace "." ".?" $path }} == variables.before.?{{ replace "." ".?" $path }}
        {{- end }} ||
        authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.{{ $field }}.name).check('get').allowed()
      reason: Forbidden
      messageExpression: >-
        '{{ $field }} names the Secret ' + string(variables.now.{{ $field }}.name) +
        ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'
    {{- end }}
    - expression: >-
        !variables.now.?serving.?service.hasValue() || variables.now.?serving.?service == variables.before.?serving.?service ||
        authorizer.group('').resource('services').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: serving.service can expose all Models of the network. Ask for the right to create Services, or let somebody who has it make this change.
    - expression: >-
        !variables.now.?learning.?workers.?service.hasValue() ||
        variables.now.?learning.?workers.?service == variables.before.?learning.?workers.?service ||
        authorizer.group('').resource('services').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: learning.workers.service opens a port of a validator. Ask for the right to create Services, or let somebody who has it make this change.
    - expression: >-
        size(variables.podChanges) == 0 ||
        authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      messageExpression: >-
        string(variables.podChanges[0]) +
        ' can expose Secrets of the namespace, which you may not read. Ask for the right to get them, or let somebody who has it make this change.'
---
apiVersion: {{ $apiVersion }}
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
