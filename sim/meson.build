# The virtual world: a host of the core without sockets or time of its own. Stories and the simulator stand on it.

sim_sources = files('checkers.c', 'cipher.c', 'cluster.c', 'cluster_page.c', 'cluster_report.c', 'crew.c', 'disk.c', 'fault_draw.c', 'faults.c', 'heap.c',
  'host.c', 'network.c', 'paper.c', 'paper_chain.c', 'paper_crash.c', 'paper_demers.c', 'paper_lifeguard.c', 'paper_rapid.c', 'paper_rounds.c', 'paper_spread.c',
  'paper_store.c', 'paper_swim.c', 'parcel.c', 'pipe.c', 'scenario.c', 'search.c', 'spread_advice.c', 'spread_model.c', 'spread_plot.c', 'spread_report.c',
  'spread_theory.c', 'spread_trial.c', 'store_faults.c', 'store_lists.c', 'store_watch.c', 'trouble_report.c', 'warm.c', 'world.c')
sim_sources += files('item_cluster.c')
scenarios = []
foreach name : ['blocked-udp', 'event-and-crash', 'far-members',
    'firewall', 'flapping-link', 'garbage', 'growth', 'isolated-node', 'lifeguard-interval', 'mass-crash', 'one-way-loss', 'rolling-restart', 'slow-nodes',
    'split-brain', 'steady']
  scenarios += files('scenarios' / name + '.json')
endforeach
sim_sources += custom_target('scenarios', output : 'scenario_files.c', input : scenarios, capture : true,
  command : [find_program('scenarios/embed.sh'), '@INPUT@'])
sim_inside = include_directories('..', '../src') # sim/*.h, and base/ of the core
sim_lib = static_library('hearsay-sim', sim_sources, include_directories : sim_inside, c_args : '-D_GNU_SOURCE',
  override_options : ['c_std=gnu17'], dependencies : [core, dependency('jansson', static : get_option('bundle')), dependency('threads')])
sim = declare_dependency(link_with : sim_lib, include_directories : sim_inside, dependencies : core)
