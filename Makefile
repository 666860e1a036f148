# All targets install what they need. See `make help`.
.PHONY: help up joint market workers down build docs lint unit coverage contracts apiserver-test fault-test test test-cluster test-full test-changed e2e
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
	@echo '  REGISTRY=host/path  with CLUSTER=current: build the image, and push it there (up)'
	@echo '  IMAGE=name:tag    use an image that the cluster can pull (up)'
	@echo '  YES=1             do not ask before keys or your own models are destroyed (down)'
	@echo '  PERIOD=20         length of a period in seconds (market)'
	@echo '  PART=name         run only this part; PART=list describes them (test-full)'
	@echo '  BASE=rev          compare with this commit, and not with origin/main (test-changed)'
	@echo '  KEEP=1            keep the cluster "murmuration-e2e" for the next run (test-cluster, test-full)'

up: ## Create a cluster with four validators that learn handwritten digits
	@tools/up.sh up $(if $(filter command line,$(origin REGISTRY)),--registry '$(REGISTRY)')

joint: ## Let three hospitals with an embedded cluster each go from an invitation to a report
	@tools/joint.sh up

market: ## Create four owners with deposits on a trial chain, a buyer who pays them, and a cheater
	@tools/market.sh up

workers: ## Create a fleet with workers that come and go, and a lazy one that is dropped
	@tools/workers.sh up

down: ## Remove everything that the targets above created
	@tools/up.sh down $(if $(filter command line,$(origin YES)),$(if $(filter 1,$(YES)),--yes))
	@tools/joint.sh down
	@tools/market.sh down
	@tools/workers.sh down

build: ## Compile src/ to dist/
	@tools/build.sh

docs: ## Build the manual as a site with a sidebar and a search, in site/dist
	@tools/docs.sh

lint: ## Check style and types, and find unused code
	@tools/deps.sh
	@$(NODE) npx biome check .
	@$(NODE) npx knip
	@$(NODE) npx tsc -p tsconfig.json --noEmit

test: ## Check types and style, and run the quick tests, which need npm only
	@tools/test.sh

test-cluster: ## Run the other tests of CI: real API server, Helm on kind, upgrade, one run of each feature
	@tools/test-part.sh cluster

test-full: ## Run the tests that CI leaves out, part by part
	@tools/test-parts.sh full $(PART)

test-changed: ## Run those parts of test-full that your changes touch
	@tools/test-parts.sh changed $(BASE)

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

e2e: ## Run the parts that need a kind cluster
	@tools/test-parts.sh full operations workloads code
