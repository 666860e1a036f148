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
          description: owners that we hear from / all owners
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
        - name: ID
          type: string
          jsonPath: .status.agreement.id
          description: digest of the first agreement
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
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: owner must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                  description: Our name among the owners.
                seats:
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
                            description: Type of the Service.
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
                    - rule: self.all(a, self.exists_one(b, a.node == b.node))
                      message: seats must name each ValidatorNode only once.
                  description: Our validators that vote and connect to other owners.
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
              required:
                - owner
                - seats
              x-kubernetes-validations:
                - rule: "!has(self.blocked) || !(self.owner in self.blocked)"
                  message: "blocked must not contain our own name: remove it."
                  fieldPath: .blocked
                - rule: has(self.owner) == has(oldSelf.owner) && (!has(self.owner) || self.owner == oldSelf.owner)
                  message: owner cannot be changed once set. Delete the Network, and join again under the other name.
                  fieldPath: .owner
            status:
              type: object
              properties:
                observedGeneration:
                  description: Generation of the object that this status is about.
                  type: integer
                  minimum: 0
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
                              description: Metrics on its own test rows, as it reports them.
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
                          required:
                            - name
                        description: Its results for the models of the agreement.
                    required:
                      - name
                      - weight
                      - seats
                      - connected
                      - models
                connected:
                  description: Owners that we hear from and all owners, such as "2/3".
                  type: string
                  maxLength: 16
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a Network must be at most 63 characters: lower-case letters, digits and "-", beginning with a letter.'
          description: Our part in a joint network, in which several owners train together. It has the name of the network.
