"""Starts an agent with a config file that a test can rewrite."""


def configure(host, text):
    with open(f"{host.data}.toml", "w", encoding="utf-8") as file:
        file.write(text)


def start_with_file(rack, text="", joins=True):
    host = rack.add()
    configure(host, text)
    host.flags = [f"--config={host.data}.toml", *(host.flags if joins else [])]
    host.start()
    return host
