# What agent and command line share: Serf's RPC, and the sentences that both tell.

subdir('input')

rpc_lib = static_library('hearsay-rpc', 'escape.c', 'rpc/fields.c', 'rpc/json.c', 'explain/problem_set.c', 'explain/recall.c', 'explain/recall_verdict.c', 'rpc/rpc.c', 'explain/story.c', dependencies : input_dep,
  include_directories : [public, source])
rpc_dep = declare_dependency(link_with : rpc_lib, dependencies : input_dep, include_directories : source)
