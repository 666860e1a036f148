# All targets install what they need. See `make help`.
.PHONY: help up joint market workers down build lint unit coverage contracts apiserver-test fault-test e2e test test-cluster test-full
.DEFAULT_GOAL := help
SHELL := bash

# The tools print progress to stderr and results to stdout.
NODE = PATH="$$(tools/node.sh):$$PATH"

help: ## Show this list
	@echo 'Murmuration, a Kubernetes operator for decentralised machine learning.'
	@echo
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/  make \1|\2/p' $(MAKEFILE_LIST) | awk -F '|' '{ printf "%-22s%s\n", $$1, $$2 }'
	@echo
	@echo '  CLUSTER=current   use the cluster of the current kubeconfig context (up, down)'
	@echo '  IMAGE=name:tag    use an image that the cluster can pull (up)'
	@echo '  PERIOD=20         length of a period in seconds (market)'
	@echo '  KEEP=1            keep the cluster "murmuration-e2e" for the next run (test-cluster, e2e)'

up: ## Create a cluster with four validators that learn handwritten digits
	@tools/up.sh up

joint: ## Create three embedded clusters whose owners train one model, each on its own rows
	@tools/joint.sh up

market: ## Create four owners with deposits on a trial chain, a buyer who pays them, and a cheater
	@tools/market.sh up

workers: ## Create a fleet with workers that come and go, and a lazy one that is dropped
	@tools/workers.sh up

down: ## Remove everything that the targets above created
	@tools/up.sh down
	@tools/joint.sh down
	@tools/market.sh down
	@tools/workers.sh down

build: ## Compile src/ to dist/
	@tools/build.sh

lint: ## Check style and types, and find unused code
	@tools/deps.sh
	@$(NODE) npx biome check .
	@$(NODE) npx knip
	@$(NODE) npx tsc -p tsconfig.json --noEmit

test: ## Check types and style, and run the quick tests, which need npm only
	@tools/test.sh

test-cluster: ## Run the other tests: long ones, real API server, fault injection, kind cluster
	@tools/test-cluster.sh

test-full: ## Run all tests, in their full form where CI runs a short one
	@MURMURATION_FULL=1 tools/test-cluster.sh all

unit: ## Run the unit tests
	@tools/deps.sh
	@$(NODE) npx vitest run --project unit

coverage: ## Run the unit tests, and report the lines of src/ that they run in coverage/index.html
	@tools/deps.sh
	@$(NODE) npx vitest run --project unit --coverage

contracts: ## Check and test the contracts
	@tools/contracts.sh

apiserver-test: ## Run the tests against a real kube-apiserver and etcd
	@tools/deps.sh
	@KUBEBUILDER_ASSETS="$$(tools/get.sh envtest)" && export KUBEBUILDER_ASSETS && $(NODE) npx vitest run --project apiserver

fault-test: ## Run the fault tests: unreliable networks, crashes, random specs
	@tools/deps.sh
	@KUBEBUILDER_ASSETS="$$(tools/get.sh envtest)" && export KUBEBUILDER_ASSETS && $(NODE) npx vitest run --project fault

e2e: ## Run the end-to-end tests on a separate kind cluster
	@tools/test-cluster.sh e2e
