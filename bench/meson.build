# Measurements, each beside a peer or a floor of the same run; bench/run.sh runs them, no test does.

bench_arguments = ['-D_GNU_SOURCE', '-DBUILT_HEARSAY="@0@"'.format(meson.project_build_root() / 'hearsay')]
bench_here = include_directories('..')
bench_lib = static_library('bench', 'agents.c', 'report.c', 'rpc.c', 'seen.c', 'store_rpc.c', c_args : bench_arguments,
  include_directories : bench_here, dependencies : [core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])
foreach name : ['doctor', 'dropin', 'event', 'crash', 'heal', 'idle', 'crowd', 'starvation', 'visible', 'http']
  executable('bench-' + name, name + '_bench.c', link_with : bench_lib, c_args : bench_arguments,
    include_directories : bench_here, dependencies : [core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])
endforeach

# A single agent, and the simulator, besides many agents.
executable('bench-scale', 'scale_bench.c', 'scale_alone.c', 'scale_tools.c', 'decoys.c', link_with : bench_lib, c_args : bench_arguments,
  include_directories : bench_here, dependencies : [core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])

# Files to many agents, beside writing the copies.
executable('bench-items', 'items_bench.c', link_with : bench_lib, c_args : bench_arguments, include_directories : bench_here,
  dependencies : [hearsay_dep, core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])

# Beside agents, the catalog alone.
executable('bench-services', 'services_bench.c', link_with : bench_lib, c_args : bench_arguments, include_directories : bench_here,
  dependencies : [core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])

# Beside the simulator: its reports are JSON.
executable('bench-truth', 'truth_bench.c', link_with : bench_lib, c_args : bench_arguments, include_directories : bench_here,
  dependencies : [core_inside, rpc_dep, math, dependency('jansson')], override_options : ['c_std=gnu17'])

# The core alone: no agent, no RPC.
executable('bench-tree', 'tree_bench.c', link_with : bench_lib, c_args : '-D_GNU_SOURCE', include_directories : bench_here,
  dependencies : [core_inside, math], override_options : ['c_std=gnu17'])
executable('bench-core', 'core_bench.c', link_with : bench_lib, c_args : '-D_GNU_SOURCE', include_directories : bench_here,
  dependencies : [core_inside, math], override_options : ['c_std=gnu17'])

# A program's own data: the comparison alone, and two SQLite tables on two nodes.
executable('bench-repair', 'repair_bench.c', 'repair_tables.c', link_with : bench_lib, c_args : '-D_GNU_SOURCE', include_directories : bench_here,
  dependencies : [hearsay_dep, repair_model, dependency('sqlite3')], override_options : ['c_std=gnu17'])

# The agent's storage alone.
executable('bench-storage', 'storage_bench.c', link_with : bench_lib, c_args : '-D_GNU_SOURCE', include_directories : bench_here,
  dependencies : [agent_dep], override_options : ['c_std=gnu17'])

# Two agents that differ: prepared by the agent's storage, asked by RPC.
executable('bench-anti-entropy', 'anti_entropy_bench.c', 'pair.c', 'link.c', link_with : bench_lib, c_args : bench_arguments, include_directories : bench_here,
  dependencies : [agent_dep, core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])

# An empty agent takes all that another has, beside programs that only copy.
executable('bench-fill', 'fill_bench.c', 'pair.c', 'link.c', 'copies.c', link_with : bench_lib, c_args : bench_arguments,
  include_directories : bench_here, dependencies : [agent_dep, core_inside, rpc_dep, math], override_options : ['c_std=gnu17'])

# The agent's DNS alone, with a catalog from a node that was never on a network.
executable('bench-dns', 'dns_bench.c', link_with : bench_lib, c_args : '-D_GNU_SOURCE', include_directories : bench_here,
  dependencies : [agent_dep, core_inside, math], override_options : ['c_std=gnu17'])
