using System.Text.Json;
using Testbed.Evaluation;
using Testbed.Harness;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Reports;
using Testbed.Workloads.Properties;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Which options and properties belong to a run's setup.</summary>
public sealed class SetupTests : IDisposable
{
    /// <summary>The options that leave a setup unchanged. Add one only if it cannot shape a result.</summary>
    private static readonly string[] Outside =
    [
        "--allow-evictions", "--allow-outage", "--base-port", "--clean-up", "--compose", "--containers", "--context",
        "--fail-fast", "--harness-image", "--image-tag", "--label", "--limit", "--limits", "--machine-wait", "--max-lag",
        "--max-read-p99", "--max-write-p99", "--min-goodput", "--namespace", "--no-report", "--node-image",
        "--node-program", "--relay-image", "--results", "--seed", "--upgrade-from",
    ];

    /// <summary>A value for each property, and the properties that it needs in order to have an effect.</summary>
    private static readonly Dictionary<string, (string Value, string Beside)> Properties = new()
    {
        ["appendproportion"] = ("0.3", "workload=append"), ["maxlistlength"] = ("5", "workload=append appendproportion=1"),
        ["maxtransactionlength"] = ("5", "workload=append appendproportion=1"),
        ["compareandsetproportion"] = ("0.3", "workload=cas"), ["workload"] = ("cas", ""),
        ["exponential.frac"] = ("0.5", "requestdistribution=exponential"),
        ["exponential.percentile"] = ("50", "requestdistribution=exponential"),
        ["zipfianconstant"] = ("1.2", "requestdistribution=zipf-exact"),
        ["hotspotdatafraction"] = ("0.5", "requestdistribution=hotspot"),
        ["hotspotopnfraction"] = ("0.5", "requestdistribution=hotspot"),
        ["fieldlengthdistribution"] = ("uniform", ""), ["minfieldlength"] = ("7", "fieldlengthdistribution=uniform"),
        ["fieldlengthhistogram"] = ("long.txt", "fieldlengthdistribution=histogram"),
        ["insertorder"] = ("ordered", ""), ["requestdistribution"] = ("latest", ""), ["writeallfields"] = ("true", ""),
        ["minscanlength"] = ("7", "scanproportion=1"), ["maxscanlength"] = ("7", "scanproportion=1"),
        ["scanlengthdistribution"] = ("zipfian", "scanproportion=1"), ["valuesize"] = ("500", ""),
        ["valuesizedistribution"] = ("uniform", "valuesize=500"),
        ["minvaluesize"] = ("99", "valuesize=500 valuesizedistribution=uniform"),
        ["readallfields"] = ("false", ""), ["dataintegrity"] = ("true", ""),
    };

    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Fact]
    public void Every_option_changes_the_setup_unless_it_is_known_not_to_shape_a_result()
    {
        Write("new", "");
        Write("properties", "zeropadding=9");
        Dictionary<string, (string, string)> own = new()
        {
            ["--strategy"] = ("raft", "--system ecc"), ["--client-setting"] = ("write_concern=1", "--system mongodb"),
            ["--setting"] = ("snapshot-count=5", "--system etcd"),
            ["--image-tag"] = ("17", "--cluster docker --system postgres"),
            ["--code"] = ("5,1", "--system ecc"), ["--no-restart"] = ("", "--kill 1"),
        };
        List<string> unchanged = [];
        foreach (var flag in Flags.All.Where(flag => flag.Section != Flags.OfOutput))
        {
            var (value, beside) = own.TryGetValue(flag.Name, out var sample) ? sample : SampleOf(flag);
            var without = Spec(beside.Replace('=', ' '));
            var with = Spec($"{flag.Name} {value}").Over(without.Without(flag));
            if (RunSetup.Differences(SetupOf(without), SetupOf(with)).Count == 0)
            {
                unchanged.Add(flag.Name);
            }
        }

        Assert.Equal(Outside, unchanged.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Every_property_changes_the_setup_unless_it_is_only_accepted_for_the_sake_of_YCSB()
    {
        Write("hist.txt", "BlockSize\t100\n0\t1\n1\t1\n");
        Write("long.txt", "BlockSize\t100\n0\t1\n1\t9\n");
        List<string> unchanged = [];
        foreach (var name in PropertyNames.Effective)
        {
            var (value, beside) = Properties.GetValueOrDefault(name, ("7", ""));
            var common = $"recordcount=100 readproportion=1 {beside}";
            var without = await OfFileAsync(common);
            if (RunSetup.Differences(without, await OfFileAsync($"{common} {name}={value}")).Count == 0)
            {
                unchanged.Add(name);
            }
        }

        Assert.Equal(["dataintegrity", "readallfields"], unchanged);
    }

    [Theory]
    [InlineData("", "--clients 64 --rate 2000 --duration 30s --kill 0 --chaos none --nodes 5 --durability memory")]
    [InlineData("--records 7 --value-size 99", "-p recordcount=7 -p valuesize=99")]
    [InlineData("--chaos mild --seed 1", "--chaos mild --seed 2")]
    [InlineData("--system raft --kill 1 --kill-role leader", "--system raft --kill 1 --kill-role primary")]
    [InlineData("--system ecc --code 5,3", "--system ecc")]
    [InlineData("--nodes redis://me:one@a:1", "--nodes redis://you:two@b:2")]
    [InlineData("--system etcd --setting snapshot-count=5", "--setting snapshot-count=5 --system etcd")]
    public async Task Other_words_for_the_same_run_give_the_same_setup(string one, string other) =>
        Assert.Equal(ResolvedSetup.Of(await RequestAsync(one)), ResolvedSetup.Of(await RequestAsync(other)));

    [Fact]
    public async Task Encryption_belongs_to_the_setup_although_the_login_does_not() => Assert.NotEqual(
        ResolvedSetup.Of(await RequestAsync("--nodes redis://a:1")),
        ResolvedSetup.Of(await RequestAsync("--nodes rediss://a:1")));

    [Theory]
    [InlineData(""" "start": { "program": "b", "arguments": ["-x", "-y"] }, "notes": "new" /* moved */ """, true)]
    [InlineData(""" "start": { "program": "a", "arguments": ["-x", "-z"] } """, false)]
    [InlineData(""" "start": { "program": "a", "arguments": ["-y", "-x"] } """, false)]
    public async Task A_description_counts_except_for_its_program_and_its_prose(string keys, bool isSame)
    {
        async Task<IReadOnlyDictionary<string, string>> SetupAsync(string own)
        {
            Write("mine.json", $$"""{ "promises": "linearizable", "client": "resp", {{own}} }""");
            return ResolvedSetup.Of(await RequestAsync("--system mine.json"));
        }

        var before = await SetupAsync(""" "start": { "program": "a", "arguments": ["-x", "-y"] } """);

        Assert.Equal(isSame ? [] : [RunSetup.Description], RunSetup.Differences(before, await SetupAsync(keys)));
    }

    [Theory]
    [InlineData(""" "start": { "program": "a", "arguments": ["@"] } """, "plum42tree", true)]
    [InlineData(""" "start": { "program": "a", "environment": { "JAVA_OPTS": "@" } } """, "-XX:+UseZGC", true)]
    [InlineData(""" "start": { "program": "a", "arguments": ["--requirepass", "@"] } """, "hunter2", false)]
    [InlineData(""" "start": { "program": "@/server" } """, "/opt/store", false)]
    public async Task A_variable_of_a_description_is_never_saved_and_counts_unless_it_is_a_password_or_the_build(
        string keys, string value, bool counts)
    {
        const string name = "SETUP_TEST_VALUE";
        var described = keys.Replace("@", $"{{env:{name}}}", StringComparison.Ordinal);
        Write("mine.json", $$"""{ "promises": "linearizable", "client": "resp", {{described}} }""");

        await AssertHiddenAsync("--system mine.json", name, value, counts ? [name] : []);
    }

    [Theory]
    [InlineData("--system redis --setting rewrite-size={env:SETUP_TEST_SETTING}", "SETUP_TEST_SETTING", "--setting")]
    [InlineData("--system postgres --client-setting database={env:SETUP_TEST_NAME}", "SETUP_TEST_NAME", "--client-setting")]
    public Task A_variable_of_an_option_is_never_saved_and_counts(string options, string variable, string entry) =>
        AssertHiddenAsync(options, variable, "plum42tree", [entry]);

    [Theory]
    [InlineData("--clients 1", "--clients differs: 64 / 1")]
    [InlineData("--kill 1 --kill-role primary", "--kill differs: default / 1|--kill-role differs: default / primary")]
    [InlineData("-p writeallfields=false", "writeallfields differs: true / false")]
    [InlineData("--records 5", "recordcount differs: 10000 / 5")]
    [InlineData("--label other --max-lag 1s --clients 64", "")]
    public async Task A_comparison_of_finished_runs_names_each_difference_also_to_a_run_of_an_earlier_release(
        string options, string cautions)
    {
        var (baseline, candidate) = (await FinishedAsync(""), await FinishedAsync(options));
        var released = baseline with { Manifest = baseline.Manifest with { Setup = null } };

        Assert.Equal(cautions, string.Join('|', Comparability.Of([baseline], [candidate]).Cautions));
        Assert.Equal(cautions, string.Join('|', Comparability.Of([released], [candidate]).Cautions));
    }

    [Theory]
    [InlineData("recordcount=5", 0)]
    [InlineData("recordcount=6", 1)]
    public async Task Workload_files_are_compared_by_their_properties_and_not_by_their_paths(string text, int refusals)
    {
        Write("one", "recordcount=5");
        Write("other", text);

        var found = Comparability.Of([await FinishedAsync("-P one")], [await FinishedAsync("-P other")]);

        Assert.Equal(refusals, found.Refusals.Count);
    }

    /// <summary>Checks that a manifest lacks a variable's value, and which entries differ for another value.</summary>
    private async Task AssertHiddenAsync(string options, string variable, string value, string[] differences)
    {
        var first = await ManifestAsync(value);
        var again = await ManifestAsync(value);
        var changed = await ManifestAsync(value + "2");

        Assert.DoesNotContain(value.Split('+')[^1], JsonSerializer.Serialize(first), StringComparison.Ordinal);
        Assert.Empty(RunSetup.Differences(first.Setup!, again.Setup!));
        Assert.Equal(differences, RunSetup.Differences(first.Setup!, changed.Setup!));

        async Task<Manifest> ManifestAsync(string text)
        {
            Environment.SetEnvironmentVariable(variable, text);
            return RunManifest.Build((await RequestAsync(options)).Plan(), "run", DateTimeOffset.UnixEpoch, "");
        }
    }

    private static (string Value, string Beside) SampleOf(Flag flag)
    {
        if (Flags.OfStores.FirstOrDefault(own => own.Flag == flag).Option is { } option)
        {
            return (option.Words.FirstOrDefault(word => word != option.Default) ?? "3MiB", "");
        }

        return flag.Form.IsSwitch ? ExternalStoreTests.Samples.GetValueOrDefault(flag.Name, ("", ""))
            : ExternalStoreTests.Samples[flag.Name];
    }

    /// <summary>Parses options without the rules between them, so that each can be tried on any machine.</summary>
    private RunSpec Spec(string line) => RunSpec.Read(
        from option in (" " + line).Split(" --", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        let words = option.Split(' ', 2)
        select new FlagText(Flags.Find("--" + words[0])!, words.ElementAtOrDefault(1) ?? "", Origin.Given),
        _cli.DirectoryPath);

    private IReadOnlyDictionary<string, string> SetupOf(RunSpec spec) =>
        ResolvedSetup.Of(new RunRequest(WorkloadChoice.WithPropertyFiles(spec, _cli.DirectoryPath), RunContext.None));

    private async Task<IReadOnlyDictionary<string, string>> OfFileAsync(string properties)
    {
        Write("file", properties.Replace(' ', '\n'));
        return ResolvedSetup.Of(await RequestAsync("--nodes postgres://me@a/db -P file"));
    }

    private async Task<RunRequest> RequestAsync(string options)
    {
        var exitCode = await _cli.Run(["run", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        Assert.True(exitCode == 0, _cli.Error);
        return _cli.Captured!;
    }

    private async Task<RunData> FinishedAsync(string options)
    {
        var run = await RequestAsync("--system raft " + options);
        var manifest = RunManifest.Build(run.Plan(), "run", DateTimeOffset.UnixEpoch, "");
        return new FakeRun(1) { Seconds = 2, Kills = 0 }.Build() with { Manifest = manifest };
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_cli.DirectoryPath, name), text);
}
