using System.Net;
using Testbed.Harness.Docker;

namespace Testbed.Tests.Unit.Clusters;

public sealed class DockerPortsTests
{
    public static TheoryData<string> NamesOfThisMachine =>
    [
        "unix:///var/run/docker.sock", "tcp://localhost:2375", "tcp://LocalHost:2375", "tcp://127.0.0.1:2375",
        "tcp://127.1.2.3:2375", "tcp://[::1]:2375", "tcp://[::ffff:127.0.0.1]:2375", "tcp://0.0.0.0:2375",
        "tcp://[::]:2375", "https://engine.localhost:2376", $"tcp://{Dns.GetHostName()}:2375",
    ];

    [Theory]
    [MemberData(nameof(NamesOfThisMachine))]
    public void Ports_of_an_engine_on_this_machine_are_open_to_this_machine_only(string endpoint)
    {
        var host = EngineAddress.PublishedHost(new Uri(endpoint));
        Assert.Equal("127.0.0.1", host);
        Assert.Equal("127.0.0.1", EngineAddress.Listen(host));
    }

    [Fact]
    public void Ports_of_an_engine_elsewhere_are_reached_under_its_name()
    {
        // An address for documentation: nobody has it, and nothing is sent there.
        var host = EngineAddress.PublishedHost(new Uri("tcp://192.0.2.7:2375"));
        Assert.Equal("192.0.2.7", host);
        Assert.Equal("", EngineAddress.Listen(host));
    }

    [Theory]
    [InlineData("Bind for 127.0.0.1:7000 failed: port is already allocated", true)]
    [InlineData("driver failed programming external connectivity on endpoint n0: failed to bind host port "
        + "for 127.0.0.1:7000:172.17.0.2:7000/tcp: address already in use", true)]
    [InlineData("Error starting userland proxy: listen tcp4 127.0.0.1:7000: bind: address already in use", true)]
    [InlineData("The container name \"/n0\" is already in use by container 4f", false)]
    public void A_taken_port_is_known_by_the_words_of_each_engine(string refusal, bool isTaken) =>
        Assert.Equal(isTaken, new EngineException(refusal, HttpStatusCode.InternalServerError).IsPortTaken);
}
