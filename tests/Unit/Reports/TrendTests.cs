using Testbed.Evaluation;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Metrics over many runs, and where they change for good.</summary>
public sealed class TrendTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void A_series_changes_where_its_level_does()
    {
        double[] series =
            [.. Enumerable.Range(0, 60).Select(i => (i < 20 ? 100 : i < 45 ? 130 : 90) + (i * 7 % 11))];

        Assert.Equal([20, 45], ChangePoints.Find(series).Select(c => c.Index));
        Assert.Equal([105, 135], ChangePoints.Find(series).Select(c => c.Before));
        Assert.Empty(ChangePoints.Find([1, 2, 1]));
        Assert.Empty(ChangePoints.Find([.. Enumerable.Repeat(5.0, 40)]));
    }

    [Theory]
    [InlineData(60, 1, null)]
    [InlineData(60, 2, 60)]
    [InlineData(60, 3, 60)]
    [InlineData(60, 4, 60)]
    [InlineData(2, 60, 2)]
    [InlineData(1, 60, null)]
    public void A_change_near_an_end_never_names_a_value_of_the_other_level(int fast, int slow, int? first)
    {
        double[] series =
            [.. Enumerable.Range(0, fast + slow).Select(i => (i < fast ? 1500.0 : 3000) + (i * 7 % 41))];

        Assert.Equal(first, ChangePoints.Find(series).Select(c => (int?)c.Index).SingleOrDefault());
    }

    [Theory]
    [InlineData(40, 20, 40, 3.0, "7 30")]
    [InlineData(40, 20, 40, 1.5, "0 11 12 25 39")]
    [InlineData(100, 97, 100, 3.0, "5 20 41 60 80")]
    [InlineData(100, 60, 100, 1.1, "5 20 41 70 80")]
    [InlineData(100, 45, 55, 3.0, "")]
    [InlineData(200, 90, 102, 0.1, "17 150")]
    [InlineData(500, 300, 304, 2.0, "")]
    public void A_change_is_found_whether_it_lasts_or_is_repaired_and_whatever_outliers_there_are(
        int runs, int from, int to, double factor, string outliers)
    {
        double[] series =
            [.. Enumerable.Range(0, runs).Select(i => (i >= from && i < to ? factor : 1) * (100 + (i * 7 % 11)))];
        foreach (string outlier in outliers.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            series[int.Parse(outlier, System.Globalization.CultureInfo.InvariantCulture)] = 1e6;
        }

        Assert.Equal(to == runs ? [from] : [from, to], ChangePoints.Find(series).Select(change => change.Index));
    }

    [Theory]
    [InlineData(1.02, 10, false)]
    [InlineData(1.02, 0.5, true)]
    [InlineData(1.08, 10, true)]
    public void A_step_of_a_few_percent_counts_only_if_it_stands_clear_of_the_noise(
        double factor, double noise, bool isFound)
    {
        double[] series =
            [.. Enumerable.Range(0, 400).Select(i => (i < 200 ? 100 : 100 * factor) + (noise * (i * 7 % 11) / 10))];

        Assert.Equal(isFound ? 1 : 0, ChangePoints.Find(series).Count);
    }

    [Fact]
    public void A_change_of_machine_is_named_when_a_run_is_added_and_beside_a_change_point()
    {
        string file = _temporary.In("trend.csv");
        const string move = "from 2 x EPYC to 1 x EPYC";

        string[] lines = [.. Enumerable.Range(0, 16).Select(day => TrendReport.Add(file, OnCpus(day, day < 8 ? "2" : "1")))];

        Assert.Same(lines[8], Assert.Single(lines, line => line.EndsWith("the machine changed " + move, StringComparison.Ordinal)));
        Assert.Matches($"(?m)^node_cpu_us_per_op .* {move}$", TrendReport.Check(file));

        string OnCpus(int day, string cores) => Save(day, (day < 8 ? 50 : 70) + (day % 3), change: m => m with
        {
            Machine = new Dictionary<string, string> { ["cpu"] = "EPYC", ["cores"] = cores },
        });
    }

    [Fact]
    public void A_file_without_the_machine_gains_that_column_and_claims_no_change_of_it()
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        string[] lines = File.ReadAllLines(file);
        string setup = CsvRows.Read<TrendRow>(file).Single().Setup;
        File.WriteAllLines(file, [lines[0].Replace(",machine", "", StringComparison.Ordinal), $"1970-01-01T00:00:00Z,c,old,\"{setup}\",1,2,3,4,5,6"]);

        Assert.DoesNotContain("machine", TrendReport.Add(file, Save(2, 50)), StringComparison.Ordinal);
        Assert.Equal([true, false], CsvRows.Read<TrendRow>(file).Select(row => string.IsNullOrEmpty(row.Machine)));
    }

    [Theory]
    [InlineData("0.5", "0.5", "read")]
    [InlineData("0.6", "0.4", "read")]
    [InlineData("0.4", "0.6", "scan")]
    public void A_column_has_the_operation_that_the_workload_makes_most_often_whatever_a_run_counted(
        string reads, string scans, string expected)
    {
        RunData run = new FakeRun { Seconds = 2, Kills = 0, WriteOperation = "scan", WriteShare = 0.55 }.Build();
        var properties = new Dictionary<string, string> { ["readproportion"] = reads, ["scanproportion"] = scans };
        RunAnalysis analysis = new(run with { Manifest = run.Manifest with { WorkloadProperties = properties } });

        Assert.Equal(expected, Metrics.For([analysis]).Single(m => m.Alias == "read-p50_us").Latency!.Operation);
    }

    [Theory]
    [InlineData("valuesize", "65536")]
    [InlineData("readproportion", "0.05")]
    [InlineData("recordcount", "7")]
    [InlineData("requestdistribution", "latest")]
    [InlineData("connections", "8")]
    [InlineData("tls", "true")]
    public void Another_load_is_another_setup_in_a_run_of_an_earlier_release(string key, string value)
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        string other = Save(2, 50, change: m => m with
        {
            Setup = null,
            Options = new Dictionary<string, string>(m.Options) { [key] = value },
            WorkloadProperties = new Dictionary<string, string>(m.WorkloadProperties) { [key] = value },
        });

        Assert.Throws<ResultsException>(() => TrendReport.Add(file, other));
        Assert.Single(CsvRows.Read<TrendRow>(file));
    }

    [Theory]
    [InlineData("fieldlength", "6400")]
    [InlineData("--kill-role", "primary")]
    [InlineData("--fault", "pause:n1@1s for 2s")]
    [InlineData("--trigger", "sh -c \"a; b=c\"")]
    public void A_run_with_another_setup_is_refused_with_the_name_of_the_difference(string name, string value)
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        Manifest Change(Manifest m) => m with { Setup = new Dictionary<string, string>(m.Setup!) { [name] = value } };

        var refused = Assert.Throws<ResultsException>(() => TrendReport.Add(file, Save(2, 50, change: Change)));

        Assert.Contains($"with the default {name}, but", refused.Message, StringComparison.Ordinal);
        Assert.Contains($"has {name}={value.Replace('"', '\'')}; choose", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SYNC", "always", "always", true)]
    [InlineData("SYNC", "always", "never", false)]
    [InlineData("JAVA_OPTS", null, "-XX:+UseZGC", true)]
    [InlineData("DOTNET_gcServer", "1", "1", true)]
    [InlineData("DOTNET_gcServer", null, "1", false)]
    [InlineData("--trigger", "sh -c \"a; b=c\"", "sh -c \"a; b=c\"", true)]
    [InlineData("--trigger", "redis-cli -a {env:TESTBED_PASSWORD} failover", "redis-cli -a hunter2 failover", true)]
    [InlineData("--trigger", "one", "other", false)]
    [InlineData("--trigger", null, "other", false)]
    public void A_trend_that_has_values_as_typed_continues_with_their_fingerprints(
        string name, string? before, string now, bool continues)
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50, change: m => With(m, before)));

        Exception? refusal = Record.Exception(
            () => TrendReport.Add(file, Save(2, 50, change: m => With(m, Fingerprint.Of(name, now)))));

        Assert.Equal(continues ? null : typeof(ResultsException), refusal?.GetType());

        Manifest With(Manifest m, string? value) =>
            value is null ? m : m with { Setup = new Dictionary<string, string>(m.Setup!) { [name] = value } };
    }

    [Fact]
    public void A_fingerprint_is_the_same_on_every_machine_and_in_every_release() =>
        Assert.Equal("hidden:3468", Fingerprint.Of("JAVA_OPTS", "-XX:+UseZGC"));

    [Theory]
    [InlineData(500, "in 500 runs")]
    [InlineData(700, "in the last 500 of 700 runs")]
    public void A_long_trend_says_how_many_of_its_runs_were_read(int runs, string phrase) =>
        Assert.Contains(phrase, TrendReport.Check(WriteTrend(runs, _ => 100)), StringComparison.Ordinal);

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.PositiveInfinity)]
    [InlineData(double.NegativeInfinity)]
    [InlineData(null)]
    public void A_cell_without_a_number_is_named_and_hides_no_change(double? odd)
    {
        string text = TrendReport.Check(WriteTrend(40, run => run == 7 ? odd : (run < 20 ? 100 : 200) + (run % 3)));

        Assert.StartsWith("1 change in 40 runs", text, StringComparison.Ordinal);
        Assert.Contains("run20", text, StringComparison.Ordinal);
        Assert.Single(text.Split('\n'), line => line.Contains("not used", StringComparison.Ordinal));
        Assert.Contains("node_cpu_us_per_op has no finite number in run7", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_workload_file_may_move_without_ending_its_trend()
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50, change: m => m with { Workload = "job 1/nightly" }));
        TrendReport.Add(file, Save(2, 50, change: m => m with { Workload = "job 2/nightly" }));

        Assert.StartsWith("no change in 2 runs", TrendReport.Check(file), StringComparison.Ordinal);
    }

    [Fact]
    public void A_released_file_goes_on_and_says_what_it_cannot_tell()
    {
        string file = _temporary.In("trend.csv");
        const string released = "ecc 5/3 workload b at 300/s os process jit; readproportion=0.95 faults=none";
        CsvRows.Write(file, [TrendRow.Create("1970-01-01T00:00:00Z", "c", "old", released, _ => 1)]);

        Assert.Contains("only part of the setup of 1 run", TrendReport.Add(file, Save(2, 50)), StringComparison.Ordinal);

        // The released versions accept a cell that begins with their own and a semicolon.
        Assert.StartsWith(released + ";", CsvRows.Read<TrendRow>(file)[1].Setup, StringComparison.Ordinal);
        Assert.Contains("only part of the setup of 1 run", TrendReport.Check(file), StringComparison.Ordinal);
        string other = Save(3, 50, change: m => m with { Setup = new Dictionary<string, string>() });
        Assert.Throws<ResultsException>(() => TrendReport.Add(file, other));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    public void A_file_of_the_first_version_goes_on_whether_its_cells_were_trimmed_or_not(string padding)
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        TrendRow row = CsvRows.Read<TrendRow>(file).Single();
        CsvRows.Write(file, [row with { Setup = row.Setup.Split(';')[0] + padding }]);

        TrendReport.Add(file, Save(2, 50));

        Assert.Equal(2, CsvRows.Read<TrendRow>(file).Count());
        Assert.Contains("--clients=8", TrendReport.Check(file), StringComparison.Ordinal);
        Assert.Throws<ResultsException>(() => TrendReport.Add(file, Save(3, 50, strategy: "raft")));
    }

    [Theory]
    [InlineData("abc", null, "abc")]
    [InlineData("abc", "v2", "v2")]
    [InlineData(null, null, "")]
    public void An_external_store_never_gets_the_commit_of_the_harness(string? recorded, string? given, string expected)
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50, change: m => m with
        {
            SystemFacts = new SystemFacts { Title = "Mine", HidesStored = true },
            NodeSource = "unknown", Commit = "harness", StoreCommit = recorded,
        }), given);

        Assert.Equal(expected, CsvRows.Read<TrendRow>(file).Single().Commit);
    }

    [Fact]
    public void Values_in_any_order_rarely_have_a_change()
    {
        // One series in a hundred may have one.
        SplitMix random = new(7);
        int changed = 0;
        for (int i = 0; i < 300; i++)
        {
            double[] values = new double[30];
            for (int j = 0; j < values.Length; j++)
            {
                values[j] = random.Below(1000);
            }

            changed += ChangePoints.Find(values).Count > 0 ? 1 : 0;
        }

        Assert.InRange(changed, 0, 8);
    }

    [Fact]
    public void Good_runs_are_added_once_in_the_order_of_time_and_changes_are_named()
    {
        string file = _temporary.In("trend.csv");
        string[] runs = [.. Enumerable.Range(0, 16).Select(i => Save(i, cpu: (i < 8 ? 50 : 70) + (i % 3)))];
        foreach (string run in runs.Reverse())
        {
            Assert.StartsWith("added ", TrendReport.Add(file, run), StringComparison.Ordinal);
        }

        Assert.Contains("already", TrendReport.Add(file, runs[3]), StringComparison.Ordinal);
        Assert.Contains(
            "is INVALID", TrendReport.Add(file, Save(99, 1, VerdictKind.Invalid)), StringComparison.Ordinal);
        string[] lines = File.ReadAllLines(file);
        Assert.Equal("time,commit,run,setup,node_cpu_us_per_op,goodput_per_s,read_p50_us,read_p99_us,write_p50_us,"
            + "write_p99_us,machine", lines[0]);
        Assert.Equal(runs.Select(r => Path.GetFileName(r)), lines[1..].Select(l => l.Split(',')[2]));
        string text = TrendReport.Check(file);
        Assert.Contains(Path.GetFileName(runs[8]), text, StringComparison.Ordinal);
        Assert.Contains("node_cpu_us_per_op", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_column_gets_its_value_from_the_catalog()
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));

        TrendRow row = CsvRows.Read<TrendRow>(file).Single();
        Assert.All(TrendRow.Metrics, metric => Assert.NotNull(metric.Of(row)));
        Assert.True(row.ReadP50Us < row.WriteP50Us && row.WriteP50Us < row.ReadP99Us && row.NodeCpuUsPerOp == 50);
    }

    [Fact]
    public void Few_runs_without_a_change_are_said_to_be_few()
    {
        string file = _temporary.In("trend.csv");
        Assert.EndsWith(" now has 1 run", TrendReport.Add(file, Save(1, 50)), StringComparison.Ordinal);
        Assert.EndsWith(" now has 2 runs", TrendReport.Add(file, Save(2, 50)), StringComparison.Ordinal);
        Wording.HoldLine(TrendReport.Check(file), "fewer than");
    }

    [Fact]
    public void Runs_of_another_kind_belong_into_another_file()
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        ResultsException refused = Assert.Throws<ResultsException>(
            () => TrendReport.Add(file, Save(2, 50, strategy: "raft")));
        Wording.Hold(refused.Message);

        string other = _temporary.In("other.csv");
        TrendReport.Add(other, Save(3, 50, strategy: "raft"));
        File.AppendAllText(file, File.ReadAllLines(other)[1] + "\n");
        refused = Assert.Throws<ResultsException>(() => TrendReport.Check(file));
        Wording.Hold(refused.Message);
    }

    [Fact]
    public void Changes_are_those_in_time_however_a_spreadsheet_sorted_the_file()
    {
        string file = _temporary.In("trend.csv");
        string[] runs = [.. Enumerable.Range(0, 16).Select(i => Save(i, cpu: (i < 8 ? 50 : 70) + (i % 3)))];
        foreach (string run in runs)
        {
            TrendReport.Add(file, run);
        }

        string expected = TrendReport.Check(file);
        Assert.Contains(Path.GetFileName(runs[8]), expected, StringComparison.Ordinal);
        string[] lines = File.ReadAllLines(file);
        File.WriteAllLines(file, [lines[0], .. lines[1..].Reverse(), ",,,,,,,,,,"]);
        Assert.Equal(expected, TrendReport.Check(file));
    }

    [Fact]
    public void A_column_of_somebody_else_is_not_lost()
    {
        string file = _temporary.In("trend.csv");
        TrendReport.Add(file, Save(1, 50));
        string[] lines = File.ReadAllLines(file);
        File.WriteAllLines(file, [lines[0] + ",note", lines[1] + ",a warm day"]);
        string before = File.ReadAllText(file);
        ResultsException refused = Assert.Throws<ResultsException>(() => TrendReport.Add(file, Save(2, 50)));
        Wording.Hold(refused.Message);
        Assert.Equal(before, File.ReadAllText(file));
    }

    [Fact]
    public void A_latency_without_an_answer_is_kept_as_the_timeout_and_the_failures_are_named()
    {
        string file = _temporary.In("trend.csv");
        string run = Save(0, 50, fails: true, change: manifest => manifest with
        {
            Options = new Dictionary<string, string> { ["timeout_ns"] = "250000000" },
        });

        Assert.Contains(" updates failed", TrendReport.Add(file, run), StringComparison.Ordinal);
        Assert.Equal(250_000, Assert.Single(CsvRows.Read<TrendRow>(file)).WriteP99Us);
    }

    [Theory]
    [InlineData("memory memory", 2)]
    [InlineData("memory fsync", 1)]
    [InlineData("fsync os", 1)]
    [InlineData("- memory memory", 3)]
    [InlineData("- memory - fsync", 3)]
    public void The_durability_of_an_attached_server_is_part_of_the_setup_where_it_is_known(string levels, int added)
    {
        string file = _temporary.In("trend.csv");
        string[] runs = [.. levels.Split(' ').Select((level, day) => Save(day, 50, change: m => m with
        {
            Cluster = "attach", Durability = "unknown", Attached = new AttachedStore(level == "-" ? null : level),
        }))];

        Array.ForEach(runs[..added], run => TrendReport.Add(file, run));

        Assert.All(runs[added..], run => Assert.Throws<ResultsException>(() => TrendReport.Add(file, run)));
        Assert.Equal(added, CsvRows.Read<TrendRow>(file).Count);
        Assert.Equal(levels.Contains('-'), TrendReport.Check(file).Contains("not recorded", StringComparison.Ordinal));
    }

    [Fact]
    public void A_valid_run_is_added_although_it_missed_a_limit()
    {
        RunDirectory run = RunDirectory.Open(Save(1, 50));
        run.Write(run.ReadSummary()! with { ExitCode = VerdictTable.MissedExitCode });

        TrendReport.Add(_temporary.In("trend.csv"), run.FullPath);

        Assert.Single(CsvRows.Read<TrendRow>(_temporary.In("trend.csv")));
    }

    [Fact]
    public async Task Jobs_that_add_at_once_lose_no_row()
    {
        string file = _temporary.In("trends", "trend.csv");
        string[] runs = [.. Enumerable.Range(0, 12).Select(day => Save(day, 50))];
        using Barrier start = new(runs.Length);

        await Task.WhenAll(runs.Select(run => Task.Factory.StartNew(
            () =>
            {
                start.SignalAndWait(TestContext.Current.CancellationToken);
                TrendReport.Add(file, run);
            },
            TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        Assert.Equal(runs.Select(Path.GetFileName), CsvRows.Read<TrendRow>(file).Select(row => row.Run));
        Assert.Equal([file], Directory.GetFiles(_temporary.In("trends")));
    }

    private string WriteTrend(int runs, Func<int, double?> cpu)
    {
        string file = _temporary.In("trend.csv");
        CsvRows.Write(file, Enumerable.Range(0, runs)
            .Select(run => new TrendRow("", "c", $"run{run}", "raft", cpu(run), null, null, null, null, null)));
        return file;
    }

    private string Save(
        int day, double cpu, VerdictKind verdict = VerdictKind.Valid, string strategy = "ecc",
        Func<Manifest, Manifest>? change = null, bool fails = false)
    {
        RunData run = new FakeRun(day + 1)
        {
            Seconds = 3, Rate = 300, Verdict = verdict, Strategy = strategy, Kills = fails ? 2 : 0,
            Gap = fails,
        }.Build();
        DateTimeOffset time = DateTimeOffset.UnixEpoch.AddDays(day);
        RunDirectory directory = RunDirectory.Create(_temporary.In("runs"), time, strategy, "b", "none");
        Manifest manifest = run.Manifest with { Setup = new Dictionary<string, string> { ["--clients"] = "8" } };
        directory.Write((change?.Invoke(manifest) ?? manifest) with
        {
            RunId = directory.RunId,
            StartedUtc = time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", System.Globalization.CultureInfo.InvariantCulture),
        });
        directory.Write(run.Summary with
        {
            RunId = directory.RunId, Bytes = run.Summary.Bytes with { CpuMicrosPerOperation = cpu },
        });
        CsvRows.Write(directory.WindowsPath, run.Windows);
        return directory.FullPath;
    }
}
