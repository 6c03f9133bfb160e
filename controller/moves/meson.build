# carries out a reassignment plan: the throttle, and max_moves
libmoves = static_library('kafka_moves', files(
    'move_queue.c', 'pacer.c', 'pacer_thread.c', 'throttle.c', 'throttle_broker.c', 'throttle_ledger.c',
    'throttle_moves.c', 'throttle_others.c', 'throttle_rate.c', 'throttle_takeover.c', 'throttle_thread.c',
    'throttle_writer.c'),
    include_directories: root, dependencies: readers_dep)
moves_dep = declare_dependency(link_with: libmoves, dependencies: readers_dep)
