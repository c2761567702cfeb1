#!/bin/sh
# SPDX-License-Identifier: MIT
#
# Prints cluster.yaml: generate.sh >cluster.yaml. Needs helm.
# It has no label and no volumes, because an installed StatefulSet can take neither, and kubectl apply must upgrade one.
set -eu
rendered=$(helm template hearsay "$(dirname "$0")/chart" --set existingSecret=hearsay --set label= --set store.enabled=false)
cat <<'END'
# SPDX-License-Identifier: MIT
#
# Three agents without a store, for those who do not use Helm. doc/kubernetes.md says which Secret and which label to create first.
# generate.sh writes this file from the chart.
END
printf '%s\n' "$rendered" | sed -E '/^# Source: /d; /^$/d; /helm.sh\/chart:|kubernetes.io\/(managed-by|version):/d; /^  annotations:$/d; /hearsay\/chart:/d'
