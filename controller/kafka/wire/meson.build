# Kafka's messages: structs and descriptions from a table, one codec for all. Another version of Kafka is another table.
python = find_program('python3')
messages = custom_target('messages', input: ['generate.py', 'messages-3.9.txt'], output: ['messages.h', 'messages.c'],
    command: [python, '@INPUT@', '@OUTPUT@'])
records = custom_target('records', input: ['generate.py', 'records-4.4.txt'], output: ['records.h', 'records.c'],
    command: [python, '@INPUT@', '@OUTPUT@'])
libwire = static_library('kafka_wire', messages, records, files('arena.c', 'codec.c', 'header.c', 'reader.c'),
    include_directories: root, dependencies: glib)
# whoever uses it waits for the headers
wire_dep = declare_dependency(link_with: libwire, include_directories: root, dependencies: glib,
    sources: [messages[0], records[0]])
