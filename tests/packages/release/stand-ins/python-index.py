"""Stands in for PyPI at https://127.0.0.2/, with tls.crt and tls.key from the working folder."""

import email
import re
import ssl
from http.server import BaseHTTPRequestHandler, HTTPServer

wheels: dict[str, bytes] = {}


class Index(BaseHTTPRequestHandler):
    def answer(self, status: int, body: bytes = b"", reason: str | None = None) -> None:
        self.send_response(status, reason)
        self.send_header("content-type", "text/html")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        form = email.message_from_bytes(f"content-type: {self.headers['content-type']}\n\n".encode() + body)
        [(name, content)] = [(name, it.get_payload(decode=True)) for it in form.walk() if (name := it.get_filename())]
        assert isinstance(content, bytes)
        if name in wheels:
            self.answer(400, reason="File already exists")
        elif not re.search(r"-(any|manylinux[\w.]+)\.whl$", name):
            self.answer(400, reason="The wheel has an unsupported platform tag")
        else:
            wheels[name] = content
            self.answer(200)

    def do_GET(self) -> None:
        match self.path.strip("/").split("/"):
            case ["files", name] if name in wheels:
                self.answer(200, wheels[name])
            case ["simple", project]:
                names = [it for it in wheels if it.startswith(project.replace("-", "_") + "-")]
                self.answer(200, "".join(f'<a href="/files/{it}">{it}</a>' for it in names).encode())
            case _:
                self.answer(404)


if __name__ == "__main__":
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("tls.crt", "tls.key")
    server = HTTPServer(("127.0.0.2", 443), Index)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
