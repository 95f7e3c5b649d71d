"""A Compose project of the directory "projects", under a name and ports that nobody else has."""
import contextlib
import json
import os
import re
import socket
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
PASSWORD = (HERE / "projects/password.txt").read_text().strip()
RESOLVE = socket.getaddrinfo


def output_of(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))} exited with {done.returncode}: {done.stderr}")
    return done.stdout


def free_ports(count):
    """Docker's own choice would change at each restart, unlike the ports of a published file."""
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


def service_in(labels):
    """Returns a container's service. The further containers of a scaled service get their number, as in redis-2."""
    service, number = (labels.get("com.docker.compose." + key) for key in ("service", "container-number"))
    return service if number in (None, "1") else f"{service}-{number}"


class Project:
    def __init__(self, name):
        self.name = name
        self.filter = f"--filter=label=com.docker.compose.project={name}"
        self.ports = []
        self.addresses = {}

    def up(self, shape):
        file = HERE / "projects" / f"{shape}.yml"
        self.ports = free_ports(6)
        variables = {"PROJECT": self.name, "PASSWORD": PASSWORD}
        variables |= {f"PORT{number}": str(port) for number, port in enumerate(self.ports, 1)}
        for image in set(re.findall(r"IMAGE_(\w+)", file.read_text())):
            variables["IMAGE_" + image] = output_of(HERE / "../EndToEnd/Docker/StandIns/build.sh", image).strip()
        output_of("docker-compose", "-p", self.name, "-f", file, "up", "-d", env=os.environ | variables)
        self.read_addresses()

    def resolve_services(self):
        """Lets this process find the services by name, as it would in the project's network."""
        socket.getaddrinfo = lambda host, *rest, **options: RESOLVE(self.addresses.get(host, host), *rest, **options)

    def read_addresses(self):
        for service, container in self.containers().items():
            address = next(iter(container["NetworkSettings"]["Networks"].values()))["IPAddress"]
            self.addresses[service] = address or self.addresses.get(service)

    def containers(self):
        """Returns the engine's description of each service's container."""
        ids = output_of("docker", "ps", "-aq", self.filter).split()
        described = json.loads(output_of("docker", "inspect", *ids))
        return {service_in(each["Config"]["Labels"]): each for each in described}

    @contextlib.contextmanager
    def watched(self):
        """Yields a list that finally holds the time, action and service of each kill and exit in the meantime."""
        events = []
        command = ["docker", "events", self.filter, "--filter=event=kill", "--filter=event=die", "--format={{json .}}"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as watcher:
            try:
                yield events
            finally:
                watcher.terminate()
            for event in map(json.loads, watcher.stdout):
                if service := service_in(event["Actor"]["Attributes"]):
                    events.append((event["timeNano"] / 1e9, event["Action"], service))

    def down(self):
        for kind, listing, removal in ("container", "-aq", "-fv"), ("network", "-q", "--"), ("volume", "-q", "--"):
            ids = output_of("docker", kind, "ls", listing, self.filter).split()
            if ids:
                output_of("docker", kind, "rm", removal, *ids)
