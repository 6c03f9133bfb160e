# decides how a reassignment plan is carried out: the throttle, and max_moves; pure
libmoves = static_library('kafka_moves', files(
    'backlog.c', 'move_queue.c', 'pacer.c', 'reconciler.c', 'started_moves.c', 'throttle.c', 'throttle_broker.c', 'throttle_ledger.c',
    'throttle_others.c', 'throttle_rate.c', 'throttle_takeover.c'),
    include_directories: root, dependencies: config_dep)
moves_dep = declare_dependency(link_with: libmoves, dependencies: config_dep)
