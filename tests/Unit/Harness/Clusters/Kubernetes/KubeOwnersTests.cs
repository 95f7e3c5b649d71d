using k8s.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Kubernetes;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Who may end what is found in a namespace that several people use.</summary>
public sealed class KubeOwnersTests
{
    private const string Cluster = "0a1b2c3d4e";
    private static readonly string Dead = $"{Environment.MachineName}/{int.MaxValue}/1";

    [Fact]
    public void A_harness_on_another_machine_of_the_same_name_is_not_taken_for_a_dead_one()
    {
        using var here = new Unit.Results.ScratchDirectory();
        using var there = new Unit.Results.ScratchDirectory();
        new KubeOwners(there.FullPath).Add(Cluster);

        Assert.True(new KubeOwners(there.FullPath).IsLeftOver(PartOf(Dead)));
        Assert.False(new KubeOwners(here.FullPath).IsLeftOver(PartOf(Dead)));
    }

    [Fact]
    public void What_a_living_harness_uses_or_one_of_another_machine_that_has_the_same_home_is_not_left_over()
    {
        using var home = new Unit.Results.ScratchDirectory();
        var owners = new KubeOwners(home.FullPath);
        owners.Add(Cluster);

        Assert.False(owners.IsLeftOver(PartOf(ContainerLabels.Me())));
        Assert.False(owners.IsLeftOver(PartOf("not-" + Dead)));
        Assert.False(owners.IsLeftOver(PartOf(null)));
    }

    [Fact]
    public void Nothing_is_kept_of_a_cluster_that_is_gone_and_a_home_that_cannot_be_written_stops_nobody()
    {
        using var home = new Unit.Results.ScratchDirectory();
        var owners = new KubeOwners(home.In("testbed"));
        owners.Remove(Cluster);
        owners.Add(Cluster);
        owners.Remove(Cluster);
        Assert.Empty(Directory.EnumerateFileSystemEntries(home.In("testbed")));

        File.WriteAllText(home.In("file"), "");
        var homeless = new KubeOwners(home.In("file", "testbed"));
        homeless.Add(Cluster);
        Assert.False(homeless.IsLeftOver(PartOf(Dead)));
    }

    [Fact]
    public void The_file_of_a_cluster_that_nobody_can_ask_any_more_goes_after_some_months()
    {
        using var home = new Unit.Results.ScratchDirectory();
        var owners = new KubeOwners(home.FullPath);
        owners.Add("lost");
        File.SetLastWriteTimeUtc(home.In("lost"), DateTime.UtcNow.AddDays(-91));
        owners.Add("old");
        File.SetLastWriteTimeUtc(home.In("old"), DateTime.UtcNow.AddDays(-89));

        owners.Add(Cluster);

        Assert.True(File.Exists(home.In(Cluster)) && File.Exists(home.In("old")));
        Assert.False(File.Exists(home.In("lost")));
    }

    [Fact]
    public void Whatever_prune_leaves_alone_it_names_with_the_reason()
    {
        using var home = new Unit.Results.ScratchDirectory();
        var owners = new KubeOwners(home.FullPath);
        owners.Add(Cluster);
        var (used, pod, other) = (PartOf(ContainerLabels.Me()), PartOf("runner-7/1/22"), PartOf("bench/1/23"));

        Assert.Null(owners.WhyLeft([]));
        Wording.Hold(owners.WhyLeft([used]));
        Wording.Hold(owners.WhyLeft([used, pod, other]));
    }

    private static V1ObjectMeta PartOf(string? owner) => new()
    {
        Labels = new Dictionary<string, string> { [ContainerLabels.Cluster] = Cluster },
        Annotations = owner is null
            ? null : new Dictionary<string, string> { [ContainerLabels.Owner] = owner },
    };
}
