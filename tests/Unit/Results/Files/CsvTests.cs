using System.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>The CSV files are an interface: headers and forms are fixed here.</summary>
public sealed class CsvTests
{
    [Fact]
    public void Windows_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        WindowRow[] rows =
        [
            new(100_000_000, "steady", "read", "ok", 190, 412.5, 1833.017, 2500, 400.25, 1800),
            new(100_000_000, "steady", "update", "shed", 3, null, null, null, null, null),
        ];
        Check(rows,
            """
            t_ns,phase,operation,outcome,count,latency_p50_us,latency_p99_us,latency_max_us,service_p50_us,service_p99_us
            100000000,steady,read,ok,190,412.5,1833.017,2500,400.25,1800
            100000000,steady,update,shed,3,,,,,

            """);
    }

    [Fact]
    public void Latency_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        LatencyRow[] rows = [new("measured", "read", "ok", "latency", 99.9, 1833.017, 59_940)];
        Check(rows,
            """
            phase,operation,outcome,kind,percentile,value_us,count
            measured,read,ok,latency,99.9,1833.017,59940

            """);
    }

    [Fact]
    public void Faults_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        FaultRow[] rows =
        [
            new(1, "kill", "n2", 15_000_000_000, 15_003_100_200, null, 25_000_000_000, null,
                "exit code 137, \"killed\"", ""),
            new(2, "pause", "n0", -1, null, null, null, null, "line one\nline two", "never"),
        ];
        Check(rows,
            """"
            id,kind,node,requested_ns,applied_ns,observed_ns,heal_requested_ns,healed_ns,evidence,heal_evidence
            1,kill,n2,15000000000,15003100200,,25000000000,,"exit code 137, ""killed""",
            2,pause,n0,-1,,,,,"line one
            line two",never

            """");
    }

    [Fact]
    public void Nodes_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        NodeRow[] rows =
        [
            new(250_000_000, "n0", "up", 1.25, 104_857_600, 90, 80, 1, 2, 10, 20, 3, 4, 5, 6, 7,
                "leader", 8, 9),
            new(250_000_000, "n2", "up", null, null, null, null, null, null, null, null, null, null, null,
                null, null, "replica",
                null, null, "recovering", 12, 3_000, 9_500),
            new(500_000_000, "n2", "up", null, null, null, null, null, null, null, null, null, null, null,
                null, null, "replica",
                null, null, "ready", 256, 4_000, 12_500, 0.375, 17),
            new(250_000_000, "n1", "down", null, null, null, null, null, null, null, null, null, null, null,
                null, null, ""),
        ];
        Check(rows,
            """
            t_ns,node,state,cpu_seconds,rss_bytes,working_set_bytes,cache_bytes,network_rx_bytes,network_tx_bytes,interface_rx_bytes,interface_tx_bytes,disk_read_bytes,disk_write_bytes,store_payload_bytes,store_total_bytes,store_keys,role,gc_heap_bytes,log_allocated_bytes,standing,slots_ready,rebuilt_bytes,rebuild_read_bytes,full_redundancy_seconds,narrow_keys,store_used_bytes
            250000000,n0,up,1.25,104857600,90,80,1,2,10,20,3,4,5,6,7,leader,8,9,,,,,,,
            250000000,n2,up,,,,,,,,,,,,,,replica,,,recovering,12,3000,9500,,,
            500000000,n2,up,,,,,,,,,,,,,,replica,,,ready,256,4000,12500,0.375,17,
            250000000,n1,down,,,,,,,,,,,,,,,,,,,,,,,

            """, columns: 26);
    }

    [Fact]
    public void Budget_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        BudgetRow[] rows = [new(250_000_000, 2, 2), new(500_000_000, -1, 1)];
        Check(rows,
            """
            t_ns,nodes_until_outage,nodes_until_loss
            250000000,2,2
            500000000,-1,1

            """);
    }

    [Fact]
    public void Find_rate_csv_looks_like_this()
    {
        using var _ = new CommaCulture();
        RateRow[] rows =
        [
            new(2830.5, "met", "steady", "read", 2829.25, 412.5, 1833, "r1"),
            new(5660, "missed", "degraded", "update", 0, null, null, "r2"),
        ];
        Check(rows,
            """
            rate_per_s,result,phase,operation,goodput_per_s,latency_p50_us,latency_p99_us,run
            2830.5,met,steady,read,2829.25,412.5,1833,r1
            5660,missed,degraded,update,0,,,r2

            """);
    }

    [Fact]
    public void A_file_that_is_not_there_has_no_rows()
    {
        using var directory = new ScratchDirectory();
        Assert.Empty(CsvRows.Read<LatencyRow>(directory.In("latency.csv")));
    }

    [Fact]
    public void Of_an_unfinished_file_all_whole_lines_are_read()
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("latency.csv");
        using (var appender = new CsvAppender<LatencyRow>(path))
        {
            appender.Append(new LatencyRow("steady", "read", "ok", "latency", 50, 1.5, 10));
            appender.Flush();
        }

        Assert.False(File.Exists(path));
        File.AppendAllText(path + PartialFile.Suffix, "steady,read,ok,lat");
        Assert.Equal(1.5, Assert.Single(CsvRows.Read<LatencyRow>(path)).ValueUs);
    }

    [Fact]
    public void Samples_of_runs_from_before_rebuilds_were_sampled_can_be_read()
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("nodes.csv");
        File.WriteAllText(path,
            "t_ns,node,state,cpu_seconds,rss_bytes,working_set_bytes,cache_bytes,network_rx_bytes,network_tx_bytes,interface_rx_bytes,"
            + "interface_tx_bytes,disk_read_bytes,disk_write_bytes,store_payload_bytes,store_total_bytes,store_keys,role\n"
            + "1,n0,up,1.25,2,3,4,5,6,7,8,9,10,11,12,13,leader\n");
        var row = Assert.Single(CsvRows.Read<NodeRow>(path));
        Assert.Equal((13, "leader", "", null), (row.StoreKeys, row.Role, row.Standing, row.SlotsReady));
    }

    public static TheoryData<string, byte[]> SavedTables()
    {
        const string text = "phase,operation,outcome,kind,percentile,value_us,count\n"
            + "Süd,read,ok,latency,99.9,1833.017,5\nsteady,read,ok,latency,50,2.5,10\n";
        static byte[] In(Encoding encoding, string saved) =>
            [.. encoding.GetPreamble(), .. encoding.GetBytes(saved)];
        var semicolons = text.Replace(',', ';');
        return new TheoryData<string, byte[]>
        {
            { "UTF-8", In(new UTF8Encoding(false), text) },
            { "UTF-8 with a mark", In(Encoding.UTF8, text) },
            { "UTF-16", In(Encoding.Unicode, text) },
            { "UTF-16 without a mark", In(new UnicodeEncoding(false, false), text) },
            { "Latin-1", In(Encoding.Latin1, text) },
            { "Windows", In(Encoding.UTF8, text.ReplaceLineEndings("\r\n")) },
            { "semicolons", In(Encoding.UTF8, semicolons) },
            { "tabs", In(Encoding.UTF8, text.Replace(',', '\t')) },
            { "emptied rows", In(Encoding.UTF8, semicolons.ReplaceLineEndings("\n;;;;;;\n") + "\n\n") },
            { "capitals", In(Encoding.UTF8, text.Replace("value_us", "VALUE_US", StringComparison.Ordinal)) },
        };
    }

    [Theory]
    [MemberData(nameof(SavedTables))]
    public void A_table_means_the_same_however_it_was_saved(string name, byte[] bytes)
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("latency.csv");
        File.WriteAllBytes(path, bytes);
        var rows = CsvRows.Read<LatencyRow>(path);
        Assert.True(rows.Count == 2, name);
        Assert.Equal(new LatencyRow("Süd", "read", "ok", "latency", 99.9, 1833.017, 5), rows[0]);
        Assert.Equal(new LatencyRow("steady", "read", "ok", "latency", 50, 2.5, 10), rows[1]);
    }

    [Theory]
    [InlineData("phase;operation;outcome;kind;percentile;value_us;count\n\na;b;c;d;50;2,5;3\n")]
    [InlineData("Latencies of May\nphase,operation\n")]
    public void What_is_wrong_in_a_table_is_one_line_with_the_column(string text)
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("latency.csv");
        File.WriteAllText(path, text);
        Wording.Hold(Assert.Throws<ResultsException>(() => CsvRows.Read<LatencyRow>(path)).Message);
    }

    [Theory]
    [InlineData("=1+1", "'=1+1")]
    [InlineData("+100%", "'+100%")]
    [InlineData("--rate", "'--rate")]
    [InlineData("@home", "'@home")]
    [InlineData("\t=1", "'\t=1")]
    [InlineData("=SUM(1,2)", "\"'=SUM(1,2)\"")]
    [InlineData("'=1", "''=1")]
    [InlineData("'quoted'", "'quoted'")]
    [InlineData("-5", "-5")]
    public void A_text_is_never_a_formula_and_is_read_back_as_it_was(string text, string cell)
    {
        LatencyRow[] rows = [new(text, "read", "ok", "latency", 50, -1.5, 1)];
        Check(rows, $"phase,operation,outcome,kind,percentile,value_us,count\n{cell},read,ok,latency,50,-1.5,1\n");
    }

    [Fact]
    public void A_malformed_line_is_named()
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("latency.csv");
        File.WriteAllText(path,
            "phase,operation,outcome,kind,percentile,value_us,count\na,b,c,d,1,2,3\na,b,c,d,1,\"2,5\",3\n");
        var e = Assert.Throws<ResultsException>(() => CsvRows.Read<LatencyRow>(path));
        Assert.Contains("latency.csv line 3:", e.Message, StringComparison.Ordinal);
    }

    /// <summary>What was released stays as it is; further columns stand behind the first ones.</summary>
    private static void Check<T>(T[] rows, string expected, int columns = int.MaxValue)
    {
        using var directory = new ScratchDirectory();
        var path = directory.In("rows.csv");
        CsvRows.Write(path, rows);
        var written = columns == int.MaxValue ? File.ReadAllText(path)
            : string.Concat(File.ReadLines(path).Select(l => string.Join(',', l.Split(',').Take(columns)) + "\n"));
        Assert.Equal(expected.ReplaceLineEndings("\n"), written);
        Assert.NotEqual(0xEF, File.ReadAllBytes(path)[0]);
        Assert.Equal(rows, CsvRows.Read<T>(path));
    }
}
