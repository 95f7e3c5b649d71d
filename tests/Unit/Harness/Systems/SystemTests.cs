using System.Text.Json;
using System.Text.Json.Nodes;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.BuiltIn;
using Testbed.Results;
using Testbed.Tests.Unit.Clusters;
using Testbed.Tests.Unit.Results;
using Sample = Testbed.Tests.Unit.Results.Sample;

namespace Testbed.Tests.Unit.Systems;

/// <summary>Systems describe themselves, and what is theirs travels as data.</summary>
public sealed class SystemTests
{
    public static TheoryData<string> Names => [.. KnownSystems.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_manifest_of_the_first_release_means_what_the_description_says(string name)
    {
        using var results = new ScratchDirectory();
        var facts = KnownSystems.Of(name).Facts;
        var run = RunDirectory.Create(results.FullPath, DateTimeOffset.UnixEpoch, name, "a", "healthy");
        run.Write(Sample.Manifest(run.RunId) with { Strategy = name, SystemFacts = facts });
        var path = run.In("manifest.json");
        var lines = JsonNode.Parse(File.ReadAllText(path))!.AsObject();
        Assert.True(lines.Remove("system_facts"));
        File.WriteAllText(path, lines.ToJsonString());

        // Of the promises, manifests keep linearizability alone. The first release recorded no election timeout.
        Assert.Equal(facts with { Promises = null!, ElectionTimeout = null }, run.ReadManifest().SystemFacts);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Nodes_are_told_their_own_options_and_only_what_is_not_usual(string name)
    {
        var settings = KnownSystems.Options.Aggregate(
            SystemSettings.None, (all, option) => all.With(option, option.Words.LastOrDefault("4096")));
        var options = new ClusterOptions
        {
            Strategy = name, LogDirectory = "logs", DataDirectory = "data", Seed = 1, Settings = settings,
        };
        string[] Given(ClusterOptions of) =>
            [.. NodeLaunch.Of(of, 0, new("", ["127.0.0.1:1"], "data/n0"), new(), joins: false)
                .Arguments
                .Intersect(KnownSystems.Options.Select(option => option.Name))];

        Assert.Equal(options.System.Options.Select(option => option.Name), Given(options));
        Assert.Empty(Given(options with { Settings = SystemSettings.None }));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Only_nodes_of_a_run_that_harms_them_from_within_are_told_to_let_it(string name)
    {
        var options = new ClusterOptions { Strategy = name, LogDirectory = "logs", DataDirectory = "data", Seed = 1 };
        Assert.DoesNotContain("--allow-faults", await ArgumentsAsync(options));
        Assert.Contains("--allow-faults", await ArgumentsAsync(options with { Faults = [FaultKinds.Clock] }));

        static async Task<IReadOnlyList<string>> ArgumentsAsync(ClusterOptions of)
        {
            var host = new FakeHost(TimeProvider.System);
            await using var cluster = await Cluster.StartAsync(of, _ => host, CancellationToken.None);
            return host.Launches.First().Arguments;
        }
    }

    [Fact]
    public void A_state_file_has_a_line_for_each_option_of_its_store()
    {
        using var directory = new ScratchDirectory();
        var path = Path.Combine(directory.FullPath, "cluster.json");
        var state = new ClusterState
        {
            StartedUtc = "2026-01-02T03:04:05Z", Strategy = "ecc", DataElements = 2, Durability = "os", Seed = 7,
            DataDirectory = Path.Combine(directory.FullPath, "kept", "data"), LogDirectory = "logs", Members = [],
            Settings = SystemSettings.None.With(EccSystem.RebuildRate, "4096").With(EccSystem.Width, "fixed"),
        };
        state.Save(path);

        using var lines = JsonDocument.Parse(File.ReadAllText(path));
        Assert.Equal("fixed", lines.RootElement.GetProperty("width").GetString());
        Assert.False(lines.RootElement.TryGetProperty("reads", out _));
        Assert.Equal(4096, lines.RootElement.GetProperty("rebuild_bytes_per_second").GetInt64());
        Assert.Equal(state.Settings, ClusterState.Load(path)!.Settings);
    }

    [Fact]
    public void What_was_said_holds_before_the_usual_and_what_is_said_later_before_that()
    {
        var first = SystemSettings.None.With(RaftSystem.Reads, "lease");
        Assert.Equal(("lease", "adaptive", null),
            (first[RaftSystem.Reads], first[EccSystem.Width], first[EccSystem.RebuildRate]));
        Assert.Equal("index", first.With(SystemSettings.None.With(RaftSystem.Reads, "index"))[RaftSystem.Reads]);
        Assert.Equal(first, SystemSettings.None.With(RaftSystem.Reads, "lease").With(EccSystem.Width, null));
    }

    [Fact]
    public void A_system_of_a_later_version_is_named_in_one_line() =>
        Wording.Hold(Assert.Throws<UsageException>(() => KnownSystems.Of("paxos")).Message);
}
