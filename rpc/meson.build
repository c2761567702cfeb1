# What agent and command line share: Serf's RPC, and the sentences that both tell.

rpc_lib = static_library('hearsay-rpc', 'fields.c', 'problem_set.c', 'recall.c', 'recall_verdict.c', 'rpc.c', 'story.c', dependencies : input_dep,
  include_directories : [public, source, include_directories('..')])
rpc_dep = declare_dependency(link_with : rpc_lib, dependencies : input_dep, include_directories : include_directories('..'))
