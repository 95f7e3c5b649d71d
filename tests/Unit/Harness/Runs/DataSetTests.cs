using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Testbed.Checker;
using Testbed.Harness;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Planning;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Loads, uses and removes data sets in a store whose reads and writes the tests can tamper with.</summary>
public sealed class DataSetTests : IDisposable
{
    private const string Description = "testbed-data-set:users";
    private const string BlindWrites =
        "--property writeallfields=true --property readproportion=0 --property updateproportion=1";

    private readonly CliRun _cli = new();
    private readonly Store _store = new();

    private static PlainView View => PlainView.Quiet(TextWriter.Null);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _cli.Dispose();

    [Fact]
    public async Task Runs_in_turn_and_at_once_are_valid_and_leave_the_data_set_at_its_size()
    {
        _store.Values["theirs"] = [1];
        await LoadAsync("--records 20 --value-size 64 --property insertorder=ordered");
        foreach (var workload in (string[])["a", "c", "d", "f", "set", "cache --property deleteproportion=0"])
        {
            await RunAsync(VerdictKind.Valid, "--fail-fast true --workload " + workload);
        }

        await Task.WhenAll("aadd".Select(name => RunAsync(VerdictKind.Valid, "--fail-fast true --workload " + name)));

        Assert.Equal(22, _store.Values.Count);
        await RemoveAsync();
        Assert.Equal(["theirs"], _store.Values.Keys);
    }

    [Fact]
    public async Task A_run_neither_loads_nor_reads_back_the_records_that_it_does_not_use()
    {
        await LoadAsync("--records 5000");

        var summary = await RunAsync(VerdictKind.Valid, "--workload c");

        Assert.Equal(300, summary.Check.Operations);
        Assert.Contains(summary.Notes, note => note.Contains("5,000 records of 1,024 bytes", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unknown_writes_of_the_load_and_of_earlier_runs_may_overwrite_a_runs_writes()
    {
        var late = new ConcurrentDictionary<string, ConcurrentQueue<byte[]>>();
        var writes = 0;
        _store.Write = (key, value) =>
        {
            if (Interlocked.Increment(ref writes) % 7 != 0)
            {
                return value;
            }

            late.GetOrAdd(key, _ => []).Enqueue(value);
            throw new TimeoutException();
        };
        await LoadAsync("--records 20");
        await RunAsync(VerdictKind.Valid, "--workload a");
        var before = late.Values.Sum(queue => queue.Count);

        _store.Write = (key, value) =>
            late.TryGetValue(key, out var queue) && queue.TryDequeue(out var old) ? old : value;
        var summary = await RunAsync(VerdictKind.Valid, "--workload a --fail-fast true");

        Assert.Equal("VALID, PARTLY JUDGED", RunStatus.Of(summary).Word);
        Assert.Null(summary.Promises.Single(each => each.Promise == Promise.NoLostWrites).Held);
        Assert.True(late.Values.Sum(queue => queue.Count) < before);
    }

    [Theory]
    [InlineData("lost write", BlindWrites)]
    [InlineData("lost write", "--workload a --fail-fast true")]
    [InlineData("stale read", "--workload a --clients 1")]
    [InlineData("vanished", "--workload c")]
    [InlineData("vanished", "--workload c --fail-fast true")]
    [InlineData("corrupt", "--workload c")]
    [InlineData("swapped", "--workload c")]
    public async Task A_bug_of_the_store_is_found_among_the_values_of_earlier_runs(string bug, string options)
    {
        await LoadAsync("--records 5");

        // One unknown write must not excuse the values that the earlier run wrote afterwards.
        var writes = 0;
        _store.Write = (_, value) => Interlocked.Increment(ref writes) == 1 ? throw new TimeoutException() : value;
        await RunAsync(VerdictKind.Valid, BlindWrites);
        var old = _store.Values.Where(pair => pair.Key != Description).ToDictionary();
        var victim = old.Keys.Min(StringComparer.Ordinal);
        var reads = 0;
        _store.Write = (key, value) => bug == "lost write" && key == victim ? old[key] : value;
        _store.Read = (key, value) => key != victim ? value : bug switch
        {
            "stale read" when Interlocked.Increment(ref reads) == 20 => old[key],
            "vanished" => null,
            "corrupt" => [.. value![..^1], (byte)~value[^1]],
            "swapped" => old.First(pair => pair.Key != victim).Value,
            _ => value,
        };

        await RunAsync(VerdictKind.Invalid, options + " --property requestdistribution=uniform");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_rollback_to_the_values_of_the_load_or_an_earlier_run_loses_writes(int earlierRuns)
    {
        await LoadAsync("--records 5");
        for (var i = 0; i < earlierRuns; i++)
        {
            await RunAsync(VerdictKind.Valid, BlindWrites);
        }

        var snapshot = _store.Values.Where(pair => pair.Key != Description).ToDictionary();
        await RunAsync(VerdictKind.Valid, BlindWrites);
        var reads = 0;
        _store.Read = (key, value) =>
            Interlocked.Increment(ref reads) > 150 ? snapshot.GetValueOrDefault(key) ?? value : value;

        // With several clients, a delayed read of the newer value could overlap all reads after the rollback.
        var summary = await RunAsync(VerdictKind.Invalid, "--workload c --clients 1 --property requestdistribution=uniform");

        Assert.Equal(5, summary.LostWrites);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(int.MaxValue, true)]
    public async Task The_description_is_overwritten_only_if_compare_and_set_keeps_failing(int failures, bool isPut)
    {
        await LoadAsync("--records 5");
        var puts = 0;
        _store.CompareFailures = failures;
        _store.BeforeWrite = () => Task.FromResult(Interlocked.Increment(ref puts));

        await RunAsync(VerdictKind.Valid, "--workload c");

        Assert.Equal(isPut, puts > 0);
    }

    [Fact]
    public async Task An_interrupted_load_cannot_be_used_until_it_is_resumed_where_it_stopped()
    {
        using var interrupt = new CancellationTokenSource();
        var writes = 0;
        _store.Write = (_, value) =>
        {
            if (Interlocked.Increment(ref writes) == 100)
            {
                interrupt.Cancel();
            }

            return value;
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => DataSetExecutor.LoadAsync(Options("--records 500"), View, interrupt.Token));
        await RefusesAsync("of its 500 records; resume", () => RunAsync(VerdictKind.Valid, ""));

        await LoadAsync("");

        Assert.Equal(500, writes);
        await RunAsync(VerdictKind.Valid, "");
    }

    [Fact]
    public async Task A_killed_run_disturbs_no_later_run_and_its_inserts_are_removed_with_the_data_set()
    {
        await LoadAsync("--records 20");
        Dictionary<string, byte[]> atKill = [];
        var writes = 0;
        _store.Write = (_, value) =>
        {
            if (Interlocked.Increment(ref writes) == 100)
            {
                atKill = _store.Values.ToDictionary();
            }

            return value;
        };
        const string mix = "--workload a --property insertproportion=0.5";
        await RunAsync(VerdictKind.Valid, mix);
        _store.Values = new(atKill);

        await RunAsync(VerdictKind.Valid, mix);

        Assert.True(_store.Values.Count > 21);

        // The killed run's clock may be far behind, so its planned end says nothing.
        var json = Encoding.UTF8.GetString(_store.Values[Description]);
        _store.Values[Description] = Encoding.UTF8.GetBytes(Regex.Replace(json, @"(?<=""active_until"":"")\d+", "2001"));
        await RefusesAsync("a run is using", () => RemoveAsync());
        Assert.Contains(Description, await RemoveAsync(force: true), StringComparison.Ordinal);
        await RefusesAsync("has no data set", () => RunAsync(VerdictKind.Valid, ""));
        await RemoveAsync();
        Assert.Equal([Description], _store.Values.Keys);
        await LoadAsync("--records 5");
        await RemoveAsync();
        Assert.Empty(_store.Values);
    }

    [Theory]
    [InlineData("--workload cas --clients 1")]
    [InlineData("--workload cache --records 10 --property deleteproportion=0.3")]
    public async Task A_workload_that_cannot_share_records_runs_beside_them_and_leaves_nothing(string options)
    {
        await LoadAsync("--records 20");
        var before = _store.Values.ToDictionary();

        var summary = await RunAsync(VerdictKind.Valid, options);

        Assert.Equal(10, summary.Load!.Records);
        Assert.Single(summary.Notes, note => note.Contains("beside data set 'users'", StringComparison.Ordinal));
        Assert.Equal(before, _store.Values.ToDictionary());
    }

    [Theory]
    [InlineData("--workload a --property insertproportion=0.2", false)]
    [InlineData("--workload a --fail-fast true", false)]
    [InlineData("--workload a", true)]
    public async Task A_run_whose_data_set_is_removed_is_void_and_leaves_nothing(string options, bool isLoadedAgain)
    {
        await LoadAsync("--records 20");
        var writes = 0;
        _store.BeforeWrite = async () =>
        {
            if (Interlocked.Increment(ref writes) == 20)
            {
                await RemoveAsync(force: true);
                if (isLoadedAgain)
                {
                    await LoadAsync("--records 5");
                }
            }
        };

        var run = await RunExecutor.MakeAsync(Options(options + " --clients 1"), View, Cancel);

        Assert.True(run.Summary.Verdict == VerdictKind.Void, run.Text);
        Assert.Equal(CauseKind.DataSetRemoved, Assert.Single(VerdictTable.Deciding(run.Summary.Causes)).Kind);
        Assert.False(run.Summary.HasStoreFailed());
        Assert.Equal(isLoadedAgain ? 6 : 0, _store.Values.Count);
    }

    [Fact]
    public async Task A_store_that_loses_the_description_with_the_records_is_not_excused_as_a_removal()
    {
        await LoadAsync("--records 20");
        var writes = 0;
        _store.Write = (_, value) =>
        {
            if (Interlocked.Increment(ref writes) == 20)
            {
                _store.Values.Clear();
            }

            return value;
        };

        await RunAsync(VerdictKind.Invalid, "--workload a");
    }

    [Theory]
    [InlineData("--data-set other", "has no data set 'other'")]
    [InlineData("--value-size 100", "has records of 1,024 bytes, but the workload has 100 bytes")]
    [InlineData("--records 6", "has 5 records, but the workload has 6")]
    [InlineData("--property insertorder=ordered", "has insertorder=hashed")]
    [InlineData("--data-set other --workload cas", "has no data set 'other'")]
    public async Task A_run_that_does_not_fit_the_data_set_is_refused_in_one_line(string options, string phrase)
    {
        await LoadAsync("--records 5");

        await RefusesAsync(phrase, () => RunAsync(VerdictKind.Valid, options));
    }

    [Theory]
    [InlineData("\"prefix\":\"", "\"prefix\":\"\",\"was\":\"")]
    [InlineData("data-set/1", "data-set/2")]
    [InlineData("\"writers\":[", "\"writers\":[null,")]
    [InlineData("\"fieldcount\"", "\"fieldlengthhistogram\"")]
    [InlineData("{", "")]
    public async Task Nothing_is_deleted_on_the_word_of_a_damaged_description(string text, string replacement)
    {
        await LoadAsync("--records 5");
        var json = Encoding.UTF8.GetString(_store.Values[Description]);
        _store.Values[Description] = Encoding.UTF8.GetBytes(json.Replace(text, replacement, StringComparison.Ordinal));

        await RefusesAsync("is damaged", () => RemoveAsync());

        Assert.Equal(6, _store.Values.Count);
    }

    [Slow]
    [Fact]
    public async Task A_data_set_can_be_removed_from_a_store_that_it_has_filled()
    {
        await LoadAsync("--records 5");
        _store.IsFull = true;

        await RemoveAsync();

        Assert.Empty(_store.Values);
    }

    [Theory]
    [InlineData("--records 20")]
    [InlineData("--records 20 --property insertorder=ordered")]
    public async Task Records_whose_description_was_evicted_can_be_removed_by_their_prefix(string load)
    {
        var set = await LoadAsync(load);
        var workload = Options(load).Data.Workload;
        Task RemoveBy(string prefix) =>
            DataSetExecutor.RemoveByPrefixAsync(Options(load), workload, prefix, View, Cancel);
        _store.Values[set.Prefix + "theirs"] = [1];
        await RefusesAsync("still exists", () => RemoveBy(set.Prefix));
        _store.Values.TryRemove(Description, out _);
        await RefusesAsync("--prefix", () => RemoveAsync());
        await RefusesAsync("hexadecimal", () => RemoveBy("session:"));

        await RemoveBy(set.Prefix);

        Assert.Equal([set.Prefix + "theirs"], _store.Values.Keys);
    }

    [Fact]
    public async Task The_list_of_writers_is_bounded_and_keeps_the_loader_and_the_latest_run()
    {
        var set = await LoadAsync("--records 5");
        var loader = Assert.Single(set.Writers);
        for (var i = 0; i < 2 * DataSet.MaxWriters; i++)
        {
            var run = set.NewWriter() with { Settled = 1 };
            set = set.With(run);
            Assert.Equal(run, set.Writers[^1]);
        }

        Assert.Equal(DataSet.MaxWriters, set.Writers.Count);
        Assert.Equal(loader, set.Writers[0]);
    }

    private static async Task RefusesAsync(string phrase, Func<Task> command)
    {
        var refusal = await Assert.ThrowsAsync<UsageException>(command);
        Assert.Contains(phrase, Assert.Single(refusal.Message.Split('\n')), StringComparison.Ordinal);
    }

    private Task<DataSet> LoadAsync(string options) => DataSetExecutor.LoadAsync(Options(options), View, Cancel);

    private Task<string> RemoveAsync(bool force = false) =>
        DataSetExecutor.RemoveAsync(Options(""), View, force, Cancel);

    /// <summary>Executes a run, and requires the verdict from it and from a check of its history file.</summary>
    private async Task<Summary> RunAsync(VerdictKind expected, string options)
    {
        var run = await RunExecutor.MakeAsync(Options(options), View, Cancel);
        Assert.True(run.Summary.Verdict == expected, run.Text);
        using var cli = new CliRun();

        // The command asks for linearizability, so it does not pass a history that is only partly judged.
        var isOpen = expected == VerdictKind.Valid && run.Summary.Check.ContestedKeys > 0;
        var exitCode = isOpen ? VerdictTable.UndecidedExitCode : run.Summary.ExitCode;
        Assert.Equal(exitCode, await cli.Run(["check", Path.Combine(run.DirectoryPath, "history.jsonl.gz")]));
        return run.Summary;
    }

    private RunRequest Options(string options)
    {
        var spec = new RunSpec(StoreSpec.FromClient("mine", () => _store)).WithOption("--data-set", "users");
        var words = ("--rate max --clients 4 --warmup 0s --timeout 30s --seed 1 --no-report true "
            + "--property operationcount=300 " + options).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        foreach (var option in words.Chunk(2).GroupBy(pair => pair[0], pair => pair[1]))
        {
            spec = spec.WithOption(option.Key, option.Key == "--clients" ? [option.Last()] : [.. option]);
        }

        return RunResolver.Resolve(spec, new RunContext(_cli.DirectoryPath, _cli.DirectoryPath, 1) { QuietNanos = 0 });
    }

    private sealed class Store : IStoreClient
    {
        public ConcurrentDictionary<string, byte[]> Values { get; set; } = [];

        public bool IsFull { get; set; }

        /// <summary>The number of further compare-and-sets that fail without an effect.</summary>
        public int CompareFailures { get; set; }

        /// <summary>Chooses the value that the write of a record stores.</summary>
        public Func<string, byte[], byte[]> Write { get; set; } = (_, value) => value;

        public Func<string, byte[]?, byte[]?> Read { get; set; } = (_, value) => value;

        public Func<Task> BeforeWrite { get; set; } = () => Task.CompletedTask;

        public Task<byte[]?> ReadAsync(string key, CancellationToken cancel) =>
            Task.FromResult(Read(key, Values.GetValueOrDefault(key)));

        public async Task WriteAsync(string key, byte[] value, CancellationToken cancel)
        {
            await BeforeWrite();
            if (IsFull)
            {
                throw new OperationFailedException("out of memory");
            }

            Values[key] = key == Description ? value : Write(key, value);
        }

        public Task DeleteAsync(string key, CancellationToken cancel) => Task.FromResult(Values.TryRemove(key, out _));

        public Task<bool> CompareAndSetAsync(string key, byte[]? expected, byte[] value, CancellationToken cancel) =>
            CompareFailures-- > 0 ? throw new OperationFailedException("not now")
            : Task.FromResult(Values.TryGetValue(key, out var stored) && stored.AsSpan().SequenceEqual(expected)
                && !IsFull && Values.TryUpdate(key, value, stored));
    }
}
