"""Starts servers that stand for a live API or a mail server. No test may reach them unless its file says so."""

import shlex
import socket
import threading

from scripted import ScriptedCase

ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"


class Outsider:
    """Counts its connections. It greets each, and answers the client's first bytes."""

    def __init__(self, listener: socket.socket, greeting: bytes) -> None:
        self.listener, self.greeting, self.connections = listener, greeting, 0
        name = listener.getsockname()
        self.address: str = name if isinstance(name, str) else f"{name[0]}:{name[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            self.connections += 1
            threading.Thread(target=self.answer, args=[client], daemon=True).start()

    def answer(self, client: socket.socket) -> None:
        with client:
            client.sendall(self.greeting)
            if client.recv(65536):
                client.sendall(ANSWER)
                client.recv(65536)


def in_python(code: str) -> str:
    return shlex.join(["python3", "-c", f"import os, socket, ssl, time\n{code}"])


class OutsiderCase(ScriptedCase):
    def start_outsider(self, greeting: bytes = b"") -> Outsider:
        return Outsider(self.enterContext(socket.create_server(("127.0.0.1", 0))), greeting)

    def start_outsider_on_socket(self) -> Outsider:
        path = str(self.folder.parent / "mysqld.sock")
        return Outsider(self.enterContext(socket.create_server(path, family=socket.AF_UNIX)), b"")
