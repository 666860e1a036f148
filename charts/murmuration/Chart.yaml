apiVersion: v2
name: murmuration
description: A Kubernetes operator for decentralised machine learning. It runs fleets of validators that train models together by gossip.
type: application
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.29.0-0"
keywords: [machine-learning, gossip-learning, libp2p, operator]
