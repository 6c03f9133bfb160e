# The simulated cluster. The long run, and the one over deliberate mistakes, are part of tests/run.
sim = executable('sim', files(
    'sim.c', 'scheduler.c', 'tree.c', 'link.c', 'candidate.c', 'machine.c', 'disk.c', 'history.c', 'schedule.c', 'heal.c',
    'settled.c', 'inspect.c', 'tampering.c', 'configs.c', 'leftovers.c', 'way_out.c'),
    include_directories: root, dependencies: [engine_dep, namespace_dep, memory_tree])
test('simulation_replay', sim, args: ['--twice', '--seeds', '100'], timeout: 600)
