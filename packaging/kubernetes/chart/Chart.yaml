# SPDX-License-Identifier: MIT
apiVersion: v2
name: hearsay
description: Gossip agents that are compatible with memberlist and Serf, with a shared store
type: application
version: 0.16.0
appVersion: 0.16.0
kubeVersion: ">=1.27.0-0"
