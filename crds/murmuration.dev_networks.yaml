# Generated from src/api by `npm run crds`. Change the schema there, not here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networks.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: Network
    listKind: NetworkList
    plural: networks
    singular: network
    shortNames:
      - net
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Owner
          type: string
          jsonPath: .spec.owner
        - name: Agreement
          type: integer
          jsonPath: .status.agreement.number
          description: number of the agreement in force
        - name: Connected
          type: string
          jsonPath: .status.connected
          description: owners that we are connected to / all owners
        - name: Pending
          type: integer
          jsonPath: .status.pendingCount
          description: agreements that lack signatures
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: yes, or no and the reason; kubectl describe has the fix
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Checked
          type: date
          jsonPath: .status.heartbeat.time
          description: time since the operator has confirmed these figures; it keeps growing while the operator is away
        - name: ID
          type: string
          jsonPath: .status.agreement.id
          description: digest of the first agreement
          priority: 1
        - name: Period
          type: integer
          jsonPath: .status.chain.period
          description: period of the last finalized block
          priority: 1
        - name: Earned
          type: string
          jsonPath: .status.chain.earned
          description: tokens that our keys have earned
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                owner:
                  description: Our name among the owners. Absent in a network of one owner.
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: owner must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                seats:
                  description: "Our validators that vote and connect to other owners. Without owner: those that buyers can reach."
                  minItems: 1
                  maxItems: 3
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: 'seats.node must be the name of an object: lower-case letters, digits, "-" and ".".'
                        description: Name of a ValidatorNode of this network.
                      address:
                        description: "Where other owners reach the seat. Default: the address of its load balancer, or none."
                        type: string
                        maxLength: 260
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                            message: seats.address must be a host and a port in lower case, such as "seat.example.org:4003".
                      service:
                        description: "Service for port 4003 of the seat. Default: none."
                        type: object
                        properties:
                          type:
                            type: string
                            enum:
                              - NodePort
                              - LoadBalancer
                              - ClusterIP
                            description: Type of the Service. ClusterIP is for an Ingress or a Gateway, and needs address.
                          nodePort:
                            description: "Port on the nodes. Default: the cluster chooses one."
                            type: integer
                            minimum: 1
                            maximum: 65535
                            format: int32
                          annotations:
                            description: Annotations of the Service, such as settings of a load balancer.
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 16384
                            maxProperties: 64
                            x-kubernetes-validations:
                              - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                        required:
                          - type
                    required:
                      - node
                    x-kubernetes-validations:
                      - rule: "!has(self.service) || self.service.type != 'ClusterIP' || (has(self.address) && !has(self.service.nodePort))"
                        message: seats with a Service of type ClusterIP must have the address of their Ingress, and no nodePort.
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.node == b.node))
                      message: seats must name each ValidatorNode only once.
                chain:
                  description: "The chain that holds deposits and jobs. Default: none."
                  type: object
                  properties:
                    rpc:
                      description: Address of a JSON-RPC endpoint. Use rpcSecretRef if it contains an API key.
                      type: string
                      maxLength: 2048
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?:\/\/[^\s]+$')
                          message: chain.rpc must be an address that begins with http:// or https://.
                    rpcSecretRef:
                      description: Secret with that address, under url.
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'chain.rpcSecretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                          description: Name of the Secret with the address of the endpoint, in the same namespace.
                      required:
                        - name
                    chainId:
                      type: integer
                      minimum: 1
                      description: Id of the chain. An endpoint with another is not used.
                      format: int64
                    contracts:
                      type: object
                      properties:
                        stakes:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.stakes must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Stakes.
                        jobs:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.jobs must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Jobs.
                        storage:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.storage must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Storage.
                        governance:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.governance must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Governance.
                      required:
                        - stakes
                        - jobs
                        - storage
                        - governance
                      description: The deployment.
                    gasAccount:
                      type: object
                      properties:
                        secretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'chain.gasAccount.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: Name of the Secret with the key of the account, in the same namespace.
                          required:
                            - name
                          description: Secret with the private key in hex under account.key, or with a keystore there and its password.
                      required:
                        - secretRef
                      description: Account from which the operator sends transactions, posts bonds and pays workers. It cannot move the deposits or pay of validators.
                    withdrawalAddress:
                      description: Account that may deposit for our stake keys. It owns the deposits and gets the pay.
                      type: string
                      maxLength: 42
                      x-kubernetes-validations:
                        - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                          message: 'chain.withdrawalAddress must be an address: "0x" and 40 hex digits, in quotes.'
                    slashing:
                      default: Report
                      description: Whether the operator only reports a double vote, or also submits it, which burns part of a deposit.
                      type: string
                      enum:
                        - Report
                        - Submit
                    maxBond:
                      description: "Largest bond that the gas account posts for one key and one job or result, in tokens. Default: 10 units of the deployment, or a tenth of its smallest fixed deposit."
                      type: string
                      maxLength: 49
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                          message: chain.maxBond must be a number of tokens in quotes, such as "12.5".
                    accepts:
                      description: "Which jobs the network takes. Default: none."
                      type: object
                      properties:
                        minPrice:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minPrice must be a number of tokens in quotes, such as "12.5".
                          description: Lowest price for a million audited training steps, in tokens.
                        minGainPrice:
                          description: "Lowest price for a fall of the validation loss by 1, in tokens. Default: such jobs are refused."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minGainPrice must be a number of tokens in quotes, such as "12.5".
                        minPay:
                          description: "Lowest pay that a job offers for one period, in tokens. Default: its budget must buy 100 steps at minPrice."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minPay must be a number of tokens in quotes, such as "12.5".
                        maxWeights:
                          type: integer
                          minimum: 1
                          maximum: 1000000000
                          description: Largest number of trained weights in the model of a job.
                          format: int32
                        maxJobs:
                          type: integer
                          minimum: 1
                          maximum: 16
                          description: Number of jobs that are trained at the same time. One more can be on trial for a place.
                          format: int32
                        hosts:
                          maxItems: 32
                          type: array
                          items:
                            type: string
                            maxLength: 260
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?$')
                                message: accepts.hosts must be host names in lower case, such as "data.example.org" or "*.example.org".
                          description: Hosts from which validators may download the data and pretrained models of jobs.
                        minStoragePay:
                          description: "Lowest pay for keeping a result for one period, in tokens. Default: no offer is taken."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minStoragePay must be a number of tokens in quotes, such as "12.5".
                      required:
                        - minPrice
                        - maxWeights
                        - maxJobs
                        - hosts
                    workers:
                      description: "Pays the workers of Models with admit: Enlisted, from the gas account."
                      type: object
                      properties:
                        contract:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'chain.workers.contract must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Workers.
                        price:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: chain.workers.price must be a number of tokens in quotes, such as "12.5".
                          description: Pay for 1000 accepted rows, in tokens. A deposit is at least 100 prices.
                        budget:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: chain.workers.budget must be a number of tokens in quotes, such as "12.5".
                          description: The most that all workers earn in one period, in tokens.
                      required:
                        - contract
                        - price
                        - budget
                      x-kubernetes-validations:
                        - rule: self.price.matches('[1-9]')
                          message: chain.workers.price must be above 0, since it sets the deposit.
                          fieldPath: .price
                  required:
                    - chainId
                    - contracts
                    - gasAccount
                  x-kubernetes-validations:
                    - rule: "(has(self.rpc) ? 1 : 0) + (has(self.rpcSecretRef) ? 1 : 0) == 1"
                      message: chain must have exactly one of rpc and rpcSecretRef.
                agreements:
                  description: Content of an agreement file. The operator adds it to its record.
                  type: string
                  maxLength: 524288
                approved:
                  description: Digests of the agreements that the operator signs. A signature cannot be taken back.
                  maxItems: 256
                  type: array
                  items:
                    type: string
                    maxLength: 64
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[0-9a-f]{64}$')
                        message: "approved must be digests of agreements: 64 lower-case hex digits."
                collectSignatures:
                  description: "Whether our seats connect to those of a first agreement as soon as we have signed it, to exchange the other signatures. Nothing else is exchanged until it has all. It has no effect while the network has Models. Default: false."
                  type: boolean
                blocked:
                  description: Owners that our seats do not connect to. They keep their weight.
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    maxLength: 63
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                        message: blocked must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                addresses:
                  description: Addresses that replace those in the agreement, for our seats only.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      owner:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                            message: addresses.owner must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                        description: Name of another owner.
                      addresses:
                        minItems: 1
                        maxItems: 3
                        type: array
                        items:
                          type: string
                          maxLength: 260
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                              message: addresses.addresses must be a host and a port in lower case, such as "seat.example.org:4003".
                        description: Where its seats are reached. Each address is tried for each seat.
                    required:
                      - owner
                      - addresses
                proxy:
                  description: "How our seats dial other owners. Adding or removing it replaces their pods. Default: directly."
                  type: object
                  properties:
                    secretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'proxy.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                          description: Name of the Secret with the proxy, in the same namespace.
                      required:
                        - name
                      description: Secret with any of the keys HTTPS_PROXY, NO_PROXY and ca.crt, the certificates of further authorities.
                  required:
                    - secretRef
              x-kubernetes-validations:
                - rule: "has(self.owner) ? has(self.seats) : has(self.chain)"
                  message: A Network must have owner and seats, or chain. A network of one owner without a chain needs no Network.
                - rule: has(self.owner) || !(has(self.agreements) || has(self.approved) || has(self.blocked) || has(self.addresses))
                  message: "agreements, approved, blocked and addresses are about other owners: remove them, or set owner."
                - rule: has(self.owner) || !has(self.collectSignatures)
                  message: "collectSignatures is about other owners: remove it, or set owner."
                - rule: has(self.owner) || !has(self.proxy)
                  message: "proxy is about other owners: remove it, or set owner."
                - rule: "!has(self.owner) || !has(self.chain) || !has(self.chain.accepts)"
                  message: "chain.accepts is not allowed with owner: propose the policy in an agreement with murmur network propose --chain."
                  fieldPath: .chain
                - rule: "!has(self.blocked) || !has(self.owner) || !(self.owner in self.blocked)"
                  message: "blocked must not contain our own name: remove it."
                  fieldPath: .blocked
                - rule: has(self.owner) == has(oldSelf.owner) && (!has(self.owner) || self.owner == oldSelf.owner)
                  message: owner cannot be changed once set. Delete the Network, and join again under the other name.
                  fieldPath: .owner
            status:
              type: object
              properties:
                observedGeneration:
                  description: Generation of the object that this status is about. It is -1 until the operator has seen the object.
                  type: integer
                  minimum: -1
                  format: int64
                conditions:
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 64
                        description: "What the condition is about: Ready, PodReady, ..."
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition holds.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 64
                        description: Reason for the status, in CamelCase. Stable across releases, so scripts can match it.
                      message:
                        type: string
                        maxLength: 4096
                        description: What is wrong, and what to do about it.
                      observedGeneration:
                        description: Generation of the object that the condition is about.
                        type: integer
                        minimum: 0
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: Conditions of the object. Ready is the first, and sums up the others.
                heartbeat:
                  description: When the operator has last confirmed this status. If that is overdue, the status may be out of date.
                  type: object
                  properties:
                    time:
                      type: string
                      format: date-time
                      description: By the clock of the API server.
                    intervalSeconds:
                      type: integer
                      minimum: 1
                      description: The next one is due after this time.
                      format: int64
                  required:
                    - time
                    - intervalSeconds
                ready:
                  description: '"yes", or "no: " and the reason of condition Ready.'
                  type: string
                  maxLength: 128
                card:
                  description: What other owners need to propose an agreement with us. It has no secrets.
                  type: object
                  properties:
                    owner:
                      type: string
                      maxLength: 63
                      description: Our name.
                    authority:
                      type: string
                      maxLength: 128
                      description: Peer id of the key that signs agreements and charters.
                    seats:
                      maxItems: 3
                      type: array
                      items:
                        type: object
                        properties:
                          peerId:
                            type: string
                            maxLength: 128
                            description: Peer id of the seat.
                          stakeKey:
                            type: string
                            maxLength: 66
                            description: Its public stake key.
                          addresses:
                            maxItems: 8
                            type: array
                            items:
                              type: string
                              maxLength: 512
                            description: Its multiaddrs. Empty if it only dials out.
                        required:
                          - peerId
                          - stakeKey
                          - addresses
                      description: Our seats.
                  required:
                    - owner
                    - authority
                    - seats
                agreement:
                  description: The agreement in force.
                  type: object
                  properties:
                    id:
                      type: string
                      maxLength: 66
                      description: Digest of the first agreement, which identifies the joint network.
                    number:
                      type: integer
                      minimum: 0
                      description: Number of the agreement.
                      format: int64
                    digest:
                      type: string
                      maxLength: 66
                      description: Its digest.
                  required:
                    - id
                    - number
                    - digest
                pending:
                  description: Agreements that lack signatures.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      digest:
                        type: string
                        maxLength: 66
                        description: Digest of the agreement, for spec.approved.
                      number:
                        type: integer
                        minimum: 0
                        description: Its number.
                        format: int64
                      signedBy:
                        maxItems: 32
                        type: array
                        items:
                          type: string
                          maxLength: 63
                        description: Owners that have signed it.
                      missing:
                        maxItems: 32
                        type: array
                        items:
                          type: string
                          maxLength: 63
                        description: Owners whose signatures are missing.
                      conflictsWith:
                        maxItems: 16
                        type: array
                        items:
                          type: string
                          maxLength: 66
                        description: Other agreements that compete with it.
                      refusal:
                        description: Why the operator does not sign it, although it is approved.
                        type: string
                        maxLength: 1024
                    required:
                      - digest
                      - number
                      - signedBy
                      - missing
                      - conflictsWith
                pendingCount:
                  description: Number of agreements that lack signatures.
                  type: integer
                  minimum: 0
                  format: int64
                owners:
                  description: The owners of the agreement in force, including us.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Name of the owner.
                      weight:
                        type: integer
                        minimum: 0
                        description: Its weight in the agreement.
                        format: int64
                      seats:
                        type: integer
                        minimum: 0
                        description: Number of its seats.
                        format: int64
                      exposed:
                        description: Number of its seats that have an address. The others only dial out.
                        type: integer
                        minimum: 0
                        format: int64
                      connected:
                        type: integer
                        minimum: 0
                        description: "Number of its seats that ours are connected to. For us: seats that report."
                        format: int64
                      indirect:
                        description: "true: both its seats and ours only dial out, and we hear from it through another owner."
                        type: boolean
                      lastContact:
                        description: When our seats last heard from it, also through others. Rounded down to 10 s.
                        type: string
                        format: date-time
                      blocked:
                        description: Whether it is in spec.blocked.
                        type: boolean
                      problem:
                        description: Why it cannot be reached.
                        type: string
                        maxLength: 1024
                      models:
                        maxItems: 64
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 63
                              description: Name of the model.
                            metrics:
                              description: Metrics of its weights in training on its own test rows, as it reports them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            alone:
                              description: Metrics that it reaches alone, if it measures them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            bestVersion:
                              description: The certified version that it finds best, as it reports it. Absent until that is measured.
                              type: object
                              properties:
                                cid:
                                  type: string
                                  maxLength: 256
                                  description: Content hash of the version.
                                age:
                                  type: integer
                                  minimum: 0
                                  description: Number of the version.
                                  format: int64
                                metrics:
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                  description: Metrics on the test rows of one of its validators.
                                rows:
                                  description: Number of these rows. It and the intervals come with the final result of common rounds.
                                  type: integer
                                  minimum: 0
                                  format: int64
                                low:
                                  description: Lower ends of the 95 % confidence intervals of the main metrics.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                high:
                                  description: Their upper ends.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                              required:
                                - cid
                                - age
                                - metrics
                          required:
                            - name
                        description: Its results for the models of the agreement.
                    required:
                      - name
                      - weight
                      - seats
                      - connected
                      - models
                formerOwners:
                  description: Owners that have left, with their last results for the models that remain. Reports need them.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Name of the owner.
                      models:
                        maxItems: 64
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 63
                              description: Name of the model.
                            metrics:
                              description: Metrics of its weights in training on its own test rows, as it reports them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            alone:
                              description: Metrics that it reaches alone, if it measures them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            bestVersion:
                              description: The certified version that it finds best, as it reports it. Absent until that is measured.
                              type: object
                              properties:
                                cid:
                                  type: string
                                  maxLength: 256
                                  description: Content hash of the version.
                                age:
                                  type: integer
                                  minimum: 0
                                  description: Number of the version.
                                  format: int64
                                metrics:
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                  description: Metrics on the test rows of one of its validators.
                                rows:
                                  description: Number of these rows. It and the intervals come with the final result of common rounds.
                                  type: integer
                                  minimum: 0
                                  format: int64
                                low:
                                  description: Lower ends of the 95 % confidence intervals of the main metrics.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                high:
                                  description: Their upper ends.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                              required:
                                - cid
                                - age
                                - metrics
                          required:
                            - name
                        description: Its results for the models of the agreement.
                    required:
                      - name
                      - models
                connected:
                  description: Owners that we are connected to and all owners, such as "2/3".
                  type: string
                  maxLength: 16
                endpoints:
                  description: Multiaddrs at which buyers reach the seats of a network of one owner.
                  maxItems: 24
                  type: array
                  items:
                    type: string
                    maxLength: 640
                chain:
                  description: What the operator has read from the chain.
                  type: object
                  properties:
                    network:
                      type: string
                      maxLength: 128
                      description: Name of the deployment, which votes carry.
                    block:
                      type: integer
                      minimum: 0
                      description: The finalized block that was read last.
                      format: int64
                    period:
                      type: integer
                      minimum: 0
                      description: Period of that block.
                      format: int64
                    settledPeriod:
                      description: Period of the last statement that the chain has accepted.
                      type: integer
                      minimum: 0
                      format: int64
                    payRules:
                      description: "Version of the rules of pay: 2, or 1 until validators with more than two thirds of the deposits run release 0.4.0 or later."
                      type: integer
                      minimum: 0
                      format: int64
                    token:
                      type: object
                      properties:
                        symbol:
                          type: string
                          maxLength: 32
                          description: Its symbol.
                        decimals:
                          type: integer
                          minimum: 0
                          description: Its number of decimal places.
                          format: int64
                      required:
                        - symbol
                        - decimals
                      description: The token of all amounts.
                    gasAccount:
                      description: Account that pays for transactions. Absent while its Secret cannot be used.
                      type: object
                      properties:
                        address:
                          type: string
                          maxLength: 42
                          description: Its address.
                        balance:
                          type: string
                          maxLength: 100
                          description: Its balance in ether.
                      required:
                        - address
                        - balance
                    pendingTransactions:
                      type: integer
                      minimum: 0
                      description: Number of transactions that are not final.
                      format: int64
                    deposited:
                      type: string
                      maxLength: 100
                      description: Sum of the deposits of our keys.
                    earned:
                      type: string
                      maxLength: 100
                      description: What our keys have earned with jobs so far.
                    bonds:
                      description: The bonds of our keys.
                      type: object
                      properties:
                        holdings:
                          type: integer
                          minimum: 0
                          description: Number of results that our keys keep for a bond.
                          format: int64
                        openChallenges:
                          type: integer
                          minimum: 0
                          description: Number of their challenges that are not answered in a finalized block.
                          format: int64
                        recentlyLost:
                          type: integer
                          minimum: 0
                          description: Number of bonds for training or storage whose loss was seen within the last day.
                          format: int64
                      required:
                        - holdings
                        - openChallenges
                        - recentlyLost
                    release:
                      description: The release that governance recommends.
                      type: object
                      properties:
                        version:
                          type: string
                          maxLength: 128
                          description: Its version.
                        digest:
                          type: string
                          maxLength: 128
                          description: Digest of its image.
                      required:
                        - version
                        - digest
                    jobs:
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          id:
                            type: integer
                            minimum: 0
                            description: Id of the job.
                            format: int64
                          model:
                            description: Name of its Model.
                            type: string
                            maxLength: 253
                          phase:
                            type: string
                            enum:
                              - Refused
                              - Waiting
                              - Training
                              - Paused
                              - Ended
                            description: What the network does with it.
                          message:
                            description: Why it is not trained.
                            type: string
                            maxLength: 1024
                          price:
                            type: string
                            maxLength: 100
                            description: Its price for a million units of work.
                          budget:
                            type: string
                            maxLength: 100
                            description: Its budget.
                          earned:
                            type: string
                            maxLength: 100
                            description: What our keys have earned with it.
                        required:
                          - id
                          - phase
                          - price
                          - budget
                          - earned
                      description: The jobs on the chain.
                  required:
                    - network
                    - block
                    - period
                    - token
                    - pendingTransactions
                    - deposited
                    - earned
                    - jobs
                debts:
                  description: Present while leaving the deployment would lose pay or bonds.
                  type: object
                  properties:
                    awaits:
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        maxLength: 512
                      description: What a deletion or a change of the deployment would wait for.
                    chain:
                      type: string
                      maxLength: 65536
                      description: spec.chain as JSON. The operator goes on using it during that wait.
                    trainedIn:
                      description: The last period with work for a job, until its statement has arrived.
                      type: integer
                      minimum: 0
                      format: int64
                  required:
                    - awaits
                    - chain
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a Network must be at most 63 characters: lower-case letters, digits and "-", beginning with a letter.'
          description: Our part in a joint network, in which several owners train together. It has the name of the network.
