# Generated from src/api by `npm run crds`. Change the schema there, not here.
{{- if .Values.crds.install }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: stakekeyreservations.murmuration.dev
  {{- include "murmuration.crdMetadata" . | nindent 2 }}
spec:
  group: murmuration.dev
  scope: Cluster
  names:
    kind: StakeKeyReservation
    listKind: StakeKeyReservationList
    plural: stakekeyreservations
    singular: stakekeyreservation
    shortNames:
      - skr
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Namespace
          type: string
          jsonPath: .spec.nodeRef.namespace
        - name: Validator
          type: string
          jsonPath: .spec.nodeRef.name
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Public-Key
          type: string
          jsonPath: .spec.publicKey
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
                publicKey:
                  type: string
                  maxLength: 66
                  x-kubernetes-validations:
                    - rule: self.matches(r'^([0-9a-f]{64}|[0-9a-f]{66})$')
                      message: "publicKey must be the public stake key in lower-case hex: 64 or 66 characters."
                  description: Public stake key, in lower-case hex.
                nodeRef:
                  type: object
                  properties:
                    namespace:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'nodeRef.namespace must be the name of an object: lower-case letters, digits, "-" and ".".'
                      description: Namespace of the ValidatorNode.
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'nodeRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                      description: Name of the ValidatorNode.
                    uid:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: UID of the ValidatorNode, so that a later one with the same name is not mistaken for it.
                  required:
                    - namespace
                    - name
                    - uid
                  description: The only ValidatorNode that may sign with the key.
              required:
                - publicKey
                - nodeRef
              x-kubernetes-validations:
                - rule: has(self.publicKey) == has(oldSelf.publicKey) && (!has(self.publicKey) || self.publicKey == oldSelf.publicKey)
                  message: publicKey cannot be changed once set. Delete the reservation instead, once no pod can sign with the key.
                  fieldPath: .publicKey
                - rule: has(self.nodeRef) == has(oldSelf.nodeRef) && (!has(self.nodeRef) || self.nodeRef == oldSelf.nodeRef)
                  message: nodeRef cannot be changed once set. Delete the reservation instead, once no pod can sign with the key.
                  fieldPath: .nodeRef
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
                podUid:
                  description: UID of the pod that can sign with the key.
                  type: string
                  maxLength: 64
                nodeName:
                  description: Node that this pod runs on.
                  type: string
                  maxLength: 253
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches(r'^[0-9a-f]{64}$')
              message: metadata.name of a StakeKeyReservation must be the sha256 of the public key in lower-case hex.
          description: A lock that keeps two validators from using the same stake key. Created by the operator.
{{- end }}
