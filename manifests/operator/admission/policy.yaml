# Generated from the chart: npm run chart
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-train
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
      - validatornodes
      - modelshards
      - networks
    verbs:
      - get
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
    verbs:
      - list
      - watch
  - apiGroups:
      - murmuration.dev
    resources:
      - validatornodes
    verbs:
      - list
      - watch
  - apiGroups:
      - murmuration.dev
    resources:
      - models
    verbs:
      - list
      - get
      - watch
      - patch
      - create
      - delete
  - apiGroups:
      - murmuration.dev
    resources:
      - modelshards
    verbs:
      - list
      - watch
  - apiGroups:
      - murmuration.dev
    resources:
      - networks
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods/proxy
    verbs:
      - get
      - create
  - apiGroups:
      - ""
    resources:
      - pods/portforward
    verbs:
      - get
      - create
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - list
      - get
  - apiGroups:
      - ""
    resources:
      - pods/log
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: murmuration-secrets
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - murmuration.dev
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - models
          - networks
          - validatorfleets
          - validatornodes
  variables:
    - name: now
      expression: dyn(object).?spec.?template.?spec.or(dyn(object).?spec).orValue(dyn({}))
    - name: before
      expression: "oldObject == null ? dyn({}) : dyn(oldObject).?spec.?template.?spec.or(dyn(oldObject).?spec).orValue(dyn({}))"
    - name: podChanges
      expression: "(has(variables.now.image) && variables.now.?image != variables.before.?image ? ['image'] : []) + (variables.now.?vllm.?image.hasValue() && variables.now.?vllm.?image != variables.before.?vllm.?image ? ['vllm.image'] : []) + (variables.now.?grants.orValue([]).all(grant, grant in variables.before.?grants.orValue([])) ? [] : ['grants']) + (variables.now.?runtimes.orValue([]).all(runtime, runtime in variables.before.?runtimes.orValue([])) ? [] : ['runtimes']) + variables.now.?podTemplate.?spec.orValue({}).filter(field, !(field in ['affinity', 'nodeName', 'nodeSelector', 'priorityClassName', 'runtimeClassName', 'schedulerName', 'terminationGracePeriodSeconds', 'tolerations', 'topologySpreadConstraints']) && variables.now.podTemplate.spec[?field] != variables.before.?podTemplate.?spec[?field] ).map(field, 'podTemplate.spec.' + field)"
  validations:
    - expression: "!variables.now.?architecture.?pretrained.?tokenSecretRef.hasValue() || variables.now.?architecture.?pretrained.?tokenSecretRef == variables.before.?architecture.?pretrained.?tokenSecretRef && variables.now.?architecture.?pretrained.?endpoint == variables.before.?architecture.?pretrained.?endpoint && variables.now.?architecture.?pretrained.?hub == variables.before.?architecture.?pretrained.?hub || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.architecture.pretrained.tokenSecretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'architecture.pretrained.tokenSecretRef names the Secret ' + string(variables.now.architecture.pretrained.tokenSecretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?chain.?gasAccount.?secretRef.hasValue() || variables.now.?chain.?gasAccount.?secretRef == variables.before.?chain.?gasAccount.?secretRef && variables.now.?chain.?rpc == variables.before.?chain.?rpc && variables.now.?chain.?rpcSecretRef == variables.before.?chain.?rpcSecretRef && variables.now.?chain.?chainId == variables.before.?chain.?chainId && variables.now.?chain.?contracts == variables.before.?chain.?contracts || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.chain.gasAccount.secretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'chain.gasAccount.secretRef names the Secret ' + string(variables.now.chain.gasAccount.secretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?chain.?rpcSecretRef.hasValue() || variables.now.?chain.?rpcSecretRef == variables.before.?chain.?rpcSecretRef || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.chain.rpcSecretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'chain.rpcSecretRef names the Secret ' + string(variables.now.chain.rpcSecretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?identity.?secretRef.hasValue() || variables.now.?identity.?secretRef == variables.before.?identity.?secretRef || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.identity.secretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'identity.secretRef names the Secret ' + string(variables.now.identity.secretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?proxy.?secretRef.hasValue() || variables.now.?proxy.?secretRef == variables.before.?proxy.?secretRef || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.proxy.secretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'proxy.secretRef names the Secret ' + string(variables.now.proxy.secretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?serving.?apiKeySecretRef.hasValue() || variables.now.?serving.?apiKeySecretRef == variables.before.?serving.?apiKeySecretRef || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.serving.apiKeySecretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'serving.apiKeySecretRef names the Secret ' + string(variables.now.serving.apiKeySecretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?stake.?keySecretRef.hasValue() || variables.now.?stake.?keySecretRef == variables.before.?stake.?keySecretRef || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.now.stake.keySecretRef.name).check('get').allowed()"
      reason: Forbidden
      messageExpression: "'stake.keySecretRef names the Secret ' + string(variables.now.stake.keySecretRef.name) + ', which you may not read. Ask for the right to get it, or let somebody who has it make this change.'"
    - expression: "!variables.now.?serving.?service.hasValue() || variables.now.?serving.?service == variables.before.?serving.?service || authorizer.group('').resource('services').namespace(request.namespace).check('create').allowed()"
      reason: Forbidden
      message: serving.service can expose all Models of the network. Ask for the right to create Services, or let somebody who has it make this change.
    - expression: "!variables.now.?learning.?workers.?service.hasValue() || variables.now.?learning.?workers.?service == variables.before.?learning.?workers.?service || authorizer.group('').resource('services').namespace(request.namespace).check('create').allowed()"
      reason: Forbidden
      message: learning.workers.service opens a port of a validator. Ask for the right to create Services, or let somebody who has it make this change.
    - expression: size(variables.podChanges) == 0 || authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      messageExpression: string(variables.podChanges[0]) + ' can expose Secrets of the namespace, which you may not read. Ask for the right to get them, or let somebody who has it make this change.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: murmuration-secrets
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  policyName: murmuration-secrets
  validationActions:
    - Deny
