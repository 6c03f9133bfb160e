#!/usr/bin/env python3
"""Writes a C struct for each message of a table, and its description for codec.h.

  generate.py TABLE.txt OUT.h OUT.c

The table's format is said at its top. Names in C are the table's own: MetadataResponse.Brokers[0].NodeId. A struct inside a
message has the message's name in front, unless it begins with it: struct MetadataResponseBroker, but
struct CreateTopicsRequest_CreatableTopic.
"""
import os
import re
import sys

# type in the table -> type in C, type for the codec
SCALARS = {'bool': ('bool', 'BOOL'), 'int8': ('int8_t', 'INT8'), 'int16': ('int16_t', 'INT16'),
           'uint16': ('uint16_t', 'UINT16'), 'int32': ('int32_t', 'INT32'), 'int64': ('int64_t', 'INT64'),
           'float64': ('double', 'FLOAT64'), 'uuid': ('struct wire_uuid', 'UUID'), 'string': ('const char *', 'STRING')}
FIELD = re.compile(r'( *)(\w+) (\[\])?(\w+) ([\d+-]+)(?: nullable ([\d+-]+))?(?: =(\S*))?(?: tag (\d+) \(([\d+-]+)\))?'
                   r'(?: role (\w+))?')
HEADER = re.compile(r'### (\w+): (\w+) (\d+), versions ([\d+-]+), flexible ([\d+-]+|none)')
ALL, NONE = 127, '{1, 0}'


def versions(text):
    """3+, 0-4, 7 or none as {first, last}"""
    if not text or text == 'none':
        return NONE
    first, _, last = text.partition('-')
    return f'{{{first[:-1]}, {ALL}}}' if text.endswith('+') else f'{{{first}, {last or first}}}'


class Field:
    def __init__(self, match):
        _, self.name, self.array, self.type, used, nullable, self.default, tag, tagged, role = match.groups()
        self.role = role or {'ErrorCode': 'error', 'ErrorMessage': 'error_message'}.get(self.name, 'none')
        self.versions, self.nullable, self.tag = versions(used), versions(nullable), int(tag or -1)
        if tagged not in (None, used):
            sys.exit(f'{self.name}: has a tag in some versions only')
        if self.type in ('bytes', 'records'):  # on the wire they are arrays of bytes
            self.array, self.type = '[]', 'int8'
        self.struct = None
        self.pointer = not self.array and self.type not in SCALARS and self.nullable != NONE

    def declaration(self):
        ctype = SCALARS[self.type][0] if not self.struct else f'struct {self.struct.name}'
        if self.array:
            return f'    WIRE_ARRAY({ctype}) {self.name};\n'
        return f'    {ctype}{"" if ctype.endswith("*") else " "}{"*" if self.pointer else ""}{self.name};\n'

    def initial(self):
        """what stands behind `.name = ` in an instance with defaults; None: zero"""
        if self.array:
            parts = (['.n = -1'] if self.default == 'null' else []) + ([f'.of = &{self.struct.name}_struct'] if self.struct else [])
            return '{' + ', '.join(parts) + '}' if parts else None
        if self.struct:
            return None if self.pointer else self.struct.initial()
        if self.type == 'string':
            return None if self.default == 'null' else f'"{self.default or ""}"'
        return None if self.default in (None, '0', 'false') else '(-2147483647 - 1)' if self.default == '-2147483648' else self.default

    def description(self, owner):
        out = [f'"{self.name}"', f'offsetof(struct {owner}, {self.name})',
               'WIRE_' + (SCALARS[self.type][1] if not self.struct else 'STRUCT'), 'true' if self.array else 'false',
               'true' if self.pointer else 'false', str(self.tag), self.versions, self.nullable,
               f'&{self.struct.name}_struct' if self.struct else 'NULL', 'ROLE_' + self.role.upper()]
        return '    {' + ', '.join(out) + '},\n'


class Struct:
    def __init__(self, name):
        self.name, self.fields = name, []

    def initial(self):
        values = [(f.name, f.initial()) for f in self.fields]
        return '{' + ', '.join(f'.{name} = {value}' for name, value in values if value) + '}'

    def declaration(self):
        return f'struct {self.name} {{\n' + ''.join(f.declaration() for f in self.fields) + '};\n'

    def definition(self):
        return (f'static const struct {self.name} {self.name}_default = {self.initial()};\n'
                f'static const struct wire_field {self.name}_fields[] = {{\n'
                + ''.join(f.description(self.name) for f in sorted(self.fields, key=lambda f: f.tag)) + '};\n'
                f'static const struct wire_struct {self.name}_struct = {{&{self.name}_default, sizeof(struct {self.name}), '
                f'{self.name}_fields, {len(self.fields)}}};\n')


class Message(Struct):
    def __init__(self, match):
        name, self.kind, self.number, used, flexible = match.groups()
        super().__init__(name)
        self.versions, self.flexible = versions(used), versions(flexible)
        self.structs = {}  # those inside it, inner ones first

    def inner(self, name):
        return name if name.startswith(self.name) else f'{self.name}_{name}'


def parse(path):
    messages, stack = [], []
    for number, line in enumerate(open(path, encoding='utf-8'), 1):
        line = line.rstrip('\n')
        header, field = HEADER.fullmatch(line), FIELD.fullmatch(line)
        if header:
            messages.append(Message(header))
            stack = [messages[-1]]
        elif field and stack and len(field.group(1)) // 2 < len(stack):
            del stack[len(field.group(1)) // 2 + 1:]
            f = Field(field)
            stack[-1].fields.append(f)
            if f.type not in SCALARS:
                f.struct = Struct(messages[-1].inner(f.type))
                stack.append(f.struct)
        elif line and not (line.startswith('#') and not messages):
            sys.exit(f'{path}:{number}: cannot read `{line}`')
    return messages


def collect(message, struct):
    """All structs inside, each after those that it holds. One that is used twice is written twice in the table."""
    for f in struct.fields:
        if f.struct:
            collect(message, f.struct)
            first = message.structs.setdefault(f.struct.name, f.struct)
            if first.declaration() != f.struct.declaration() or first.definition() != f.struct.definition():
                sys.exit(f'{message.name}: {f.struct.name} has two meanings')


def main():
    table, header, source = sys.argv[1:]
    messages = parse(table)
    note = f'/* Written by generate.py from {os.path.basename(table)}; not to be edited. */\n'
    with open(header, 'w', encoding='utf-8') as h, open(source, 'w', encoding='utf-8') as c:
        h.write(note + '#pragma once\n#include "controller/kafka/wire/codec.h"\n')
        c.write(note + f'#include "controller/kafka/wire/{os.path.basename(header)}"\n')
        for m in messages:
            collect(m, m)
            for s in list(m.structs.values()) + [m]:
                h.write('\n' + s.declaration())
                c.write('\n' + s.definition())
            h.write(f'extern const struct wire_message {m.name}_message;\n')
            c.write(f'const struct wire_message {m.name}_message = {{"{m.name}", {m.number}, {m.versions}, {m.flexible}, &{m.name}_struct}};\n')
        tables = {'kafka_requests': [m for m in messages if m.kind == 'key' and m.name.endswith('Request')],
                  'kafka_responses': [m for m in messages if m.kind == 'key' and m.name.endswith('Response')],
                  'metadata_records': [m for m in messages if m.kind == 'type']}
        for name, members in tables.items():
            if members:
                rows = ', '.join(f'[{m.number}] = &{m.name}_message' for m in members)
                h.write(f'\nextern const struct wire_table {name};\n')
                c.write(f'\nstatic const struct wire_message *const {name}_list[] = {{{rows}}};\n'
                        f'const struct wire_table {name} = {{{name}_list, {max(int(m.number) for m in members) + 1}}};\n')


if __name__ == '__main__':
    main()
