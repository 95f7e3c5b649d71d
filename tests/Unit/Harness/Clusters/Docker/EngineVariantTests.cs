using Docker.DotNet;
using Docker.DotNet.Models;
using Testbed.Harness.Docker;
using Testbed.Harness.Docker.Resources;
using ClusterOptions = Testbed.Harness.Clusters.ClusterOptions;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Engines and machines that differ from the one that the end-to-end tests use.</summary>
public sealed class EngineVariantTests
{
    [Theory]
    [InlineData("npipe:////./pipe/docker_engine")]
    [InlineData("npipe://./pipe/docker_engine")]
    public void Both_spellings_of_a_named_pipe_are_accepted(string host)
    {
        using var client = new DockerClientBuilder().WithEndpoint(EngineAddress.Normalize(new Uri(host))).Build();
        Assert.Equal(".", client.Options.Endpoint.Host);
    }

    [Theory]
    [InlineData("/var/lib/docker", true)]
    [InlineData("/var/snap/docker/common/var-lib-docker", false)]
    public void Only_the_snap_runs_containers_without_no_new_privileges(string root, bool isSet)
    {
        using var engine = new Engine(
            new DockerClientBuilder().WithEndpoint(new Uri("unix:///unused")).Build(), new VersionResponse(),
            new SystemInfoResponse { DockerRootDir = root });
        var options = new ClusterOptions { Strategy = "raft", LogDirectory = "", DataDirectory = "", Seed = 1 };

        var plan = new ClusterContainers(engine, options).Plan("n0", "image", []);

        Assert.Equal(isSet, plan.HostConfig!.SecurityOpt!.Contains("no-new-privileges"));
    }

    [Theory]
    [InlineData("00001CAC", "00FFFFFF", "172.28.1")]
    [InlineData("00001CAC", "0000FFFF", "172.29.0")]
    [InlineData("000010AC", "0000F0FF", "172.28.0")]
    public void A_subnet_overlaps_a_route_only_if_all_subnets_do(string destination, string mask, string chosen)
    {
        var routes = DockerNetwork.RoutesIn("Iface\tDestination\n"
            + "tun0\t00000080\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n"
            + $"tun0\t{destination}\t0100080A\t0003\t0\t0\t0\t{mask}\t0\t0\t0\n");

        Assert.Equal(chosen, DockerNetwork.FreePrefixes([], routes).First());
    }

    [Fact]
    public void The_mounts_of_other_containers_do_not_make_the_host_a_container()
    {
        var id = new string('a', 64);

        Assert.Equal(id, HarnessContainer.IdIn($"9 1 8:1 /docker/containers/{id}/hostname /etc/hostname rw - ext4"));
        Assert.Equal(id, HarnessContainer.IdIn($"9 1 0:2 /overlay-containers/{id}/userdata/hostname /etc/hostname rw"));
        Assert.Null(HarnessContainer.IdIn($"9 1 0:5 / /var/lib/docker/containers/{id}/mounts/shm rw - tmpfs"));
    }

    [Fact]
    public void Bytes_that_pass_through_several_layers_of_a_disk_count_once()
    {
        BlkioStatEntry[] layers =
            [new() { Major = 253, Op = "write", Value = 4096 }, new() { Major = 8, Op = "write", Value = 4096 }];

        var use = EngineStats.UseOf(new() { BlkioStats = new() { IoServiceBytesRecursive = layers } });

        Assert.Equal(4096, use.DiskWriteBytes);
        Assert.Equal(0, use.DiskReadBytes);
    }
}
