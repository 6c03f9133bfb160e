"""Forwarded ports on loopback. Only the mounts use them, so crossing them leaves the cluster itself healthy."""
import asyncio
import contextlib
import functools
import threading


async def pump(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


class Relay:
    def __init__(self, advertised, real):
        """Both arguments map each broker to a port. The relay runs until the process ends."""
        self.real, self.routes = real, {broker: broker for broker in real}
        self.connections = {broker: {} for broker in real}
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        self.servers = [self.run(asyncio.start_server(functools.partial(self.serve, broker), '127.0.0.1', port))
                        for broker, port in advertised.items()]

    def run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result()

    async def serve(self, broker, reader, writer):
        self.connections[broker][writer] = asyncio.current_task()  # The loop has only a weak reference to a task.
        with contextlib.closing(writer), contextlib.suppress(OSError):
            far_reader, far_writer = await asyncio.open_connection('127.0.0.1', self.real[self.routes[broker]])
            await asyncio.gather(pump(reader, far_writer), pump(far_reader, writer))
        del self.connections[broker][writer]

    async def reroute(self, routes):
        for broker, target in routes.items():
            if self.routes[broker] != target:
                self.routes[broker] = target
                for writer in self.connections[broker]:
                    writer.transport.abort()

    @contextlib.contextmanager
    def crossed(self, routes):
        """The address of each key leads to the broker that is its value. A changed route loses its connections."""
        self.run(self.reroute(routes))
        try:
            yield
        finally:
            self.run(self.reroute({broker: broker for broker in routes}))
