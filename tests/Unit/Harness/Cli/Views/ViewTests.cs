using Spectre.Console;
using Testbed.Evaluation;
using Testbed.Harness.Cli;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Cli;

public sealed class ViewTests
{
    private static readonly LiveStatus Status = new()
    {
        Seconds = 12.4, TotalSeconds = 35, Phase = "steady", OkPerSecond = 1998, OfferedPerSecond = 2000,
        ReadP99Micros = 912, WriteP99Micros = 1_400, Failures = 3, InFlight = 7,
        NodeStates = ["up", "down", "paused", "up", "up"],
    };

    [Fact]
    public void Output_that_is_full_or_closed_ends_nothing_and_is_said_once()
    {
        using var full = new SurvivingWriter(new FullWriter());
        full.WriteLine("one");
        full.Write('2');
        full.Flush();
        Assert.Equal("No space left on device", full.Failure);

        using var text = new StringWriter { NewLine = "\n" };
        using var good = new SurvivingWriter(text);
        good.WriteLine("one");
        good.Write("{0}", 2);
        good.Write(['3', '4'], 1, 1);
        Assert.Equal(("one\n24", null), (text.ToString(), good.Failure));
    }

    private sealed class FullWriter : StringWriter
    {
        public override void Write(char value) => throw new IOException("No space left on device");

        public override void WriteLine(string? value) => throw new IOException("No space left on device");
    }

    [Fact]
    public async Task A_pipe_gets_plain_lines_one_status_per_five_seconds_and_the_summary_on_standard_output()
    {
        var time = new Clock();
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        await using (var view = new PlainView(output, error, time))
        {
            view.Phase("steady");
            for (var i = 0; i < 12; i++, time.Seconds++)
            {
                view.Status(Status);
            }

            view.FaultEvent(12.34, "n1 killed");
            view.Note("seed 4711");
            view.Done("all is well\n", "/runs/one");
        }

        const string line =
            " 12 s of 35 s  steady  1,998 ok/s of 2,000  read p99 912 us  write p99 1.4 ms  3 failed  "
                + "7 in flight  nodes 3/5 up";
        Assert.Equal(
            $"phase: steady\n{line}\n{line}\n{line}\nfault: 12.3 s  n1 killed\nseed 4711\n", error.ToString());
        Assert.Equal("all is well\n\n/runs/one\n", output.ToString());
        Assert.DoesNotContain('\u001b', error.ToString());
    }

    [Theory]
    [InlineData(2, 2)]
    [InlineData(-1, 0)]
    [InlineData(-1, -1)]
    public void The_status_says_how_many_more_nodes_may_fail(int outage, int loss) =>
        Wording.Hold(StatusLine.Of(Status with { Budget = new BudgetRow(0, outage, loss) }));

    [Fact]
    public async Task Quiet_prints_one_line_and_the_directory_only()
    {
        using var output = new StringWriter { NewLine = "\n" };
        await using var view = PlainView.Quiet(output);
        view.Phase("steady");
        view.Status(Status);
        view.Note("seed");
        view.Done("VALID  All is well\n\nmore", "/runs/one", "VALID  goodput 5/s");
        view.Done("not compared: twice\nmore", null);
        Assert.Equal("VALID  goodput 5/s\n/runs/one\nnot compared: twice\n", output.ToString());
    }

    [Fact]
    public async Task The_one_line_is_whole_however_narrow_the_screen()
    {
        using var cli = new CliRun();
        var context = cli.Context() with { Width = 80 };
        await using var quiet = context.CreateView(quiet: true);
        await using var brief = context.CreateView(quiet: true, verbose: true);
        await using var usual = context.CreateView(quiet: false);
        Assert.Equal(
            (TableLayout.Unlimited, TableLayout.Unlimited, 80), (quiet.Width, brief.Width, usual.Width));
    }

    [Fact]
    public async Task Only_a_verbose_view_says_what_is_done_and_a_brief_one_still_ends_with_one_line()
    {
        foreach (var isVerbose in new[] { false, true })
        {
            using var output = new StringWriter { NewLine = "\n" };
            using var error = new StringWriter { NewLine = "\n" };
            await using var view = new PlainView(output, error)
            {
                IsVerbose = isVerbose, IsBrief = isVerbose,
            };
            view.Detail("n0: testbed-node --id 0");
            view.Done("VALID  All is well\n\nmore\n", null, "VALID  short");
            Assert.Equal(isVerbose ? "n0: testbed-node --id 0\n" : "", error.ToString());
            Assert.Equal(isVerbose ? "VALID  short\n" : "VALID  All is well\n\nmore\n", output.ToString());
        }
    }

    [Fact]
    public async Task The_live_picture_names_goodput_faults_nodes_and_events_on_the_summarys_clock()
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var screen = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No, Interactive = InteractionSupport.No, Out = new AnsiConsoleOutput(screen),
        });
        await using var view = new LiveView(output, console);
        var status = Status with
        {
            WarmupSeconds = 5, Faults = [new LiveFault(10, 12)], Budget = new BudgetRow(0, 1, 2),
        };
        view.Status(status with { Seconds = 0 });
        view.Status(status with { Seconds = 6 });
        view.Status(status with { Ok = 9000 });
        view.FaultEvent(10, "n1 [killed]");
        using var picture = new StringWriter { NewLine = "\n" };
        AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No,
            Out = new AnsiConsoleOutput(picture) }).Write(view.Picture());
        var text = picture.ToString().ReplaceLineEndings("\n");
        Assert.Contains("12 s of 35 s", text, StringComparison.Ordinal);
        var lines = text.Split('\n');
        string Line(string label) => lines.First(l => l.StartsWith(label, StringComparison.Ordinal));
        Assert.Matches("^goodput +▁+█$", Line("goodput").TrimEnd());
        Assert.Matches("^time +-5 s +0 s .* 30 s", Line("time"));
        Assert.Equal(Line("time").IndexOf("10 s", StringComparison.Ordinal),
            Line("faults").IndexOf(GoodputLine.Applied));
        Assert.True(Line("faults").IndexOf(GoodputLine.Undone) > Line("faults").IndexOf(GoodputLine.Applied));
        Assert.Contains("10.0 s  n1 [killed]", text, StringComparison.Ordinal);
        Assert.Contains("n1 down", text, StringComparison.Ordinal);
        Assert.Contains("n2 paused", text, StringComparison.Ordinal);
        Wording.Hold(Line("cluster"));
        view.Done("summary", "/runs/one");
        Assert.Equal("summary\n\n/runs/one\n", output.ToString());
    }

    [Fact]
    public void A_table_leaves_out_empty_columns_and_sets_numbers_right()
    {
        var table = new ScreenTable("node", "empty", "keys");
        table.Add("n0", "", "5");
        table.Add("n1", "", "12345");
        using var text = new StringWriter { NewLine = "\n" };
        table.Write(text);
        Assert.Equal("node   keys\nn0        5\nn1    12345\n", text.ToString());
    }

    [Fact]
    public void The_state_of_a_cluster_survives_its_file()
    {
        var path = Path.Combine(Path.GetTempPath(), $"testbed-state-{Guid.NewGuid():N}.json");
        var state = new ClusterState
        {
            StartedUtc = "2026-11-23T10:00:00Z", Strategy = "ecc", DataElements = 3, Durability = "os",
            Seed = ulong.MaxValue,
            LogDirectory = "logs", DataDirectory = Path.Combine(path + ".absent", "data"),
            Members = [new MemberState("127.0.0.1:1", null, 42, "7")],
        };
        state.Save(path);
        try
        {
            var back = ClusterState.Load(path)!;
            Assert.Equal(state with { Members = back.Members }, back);
            Assert.Equal(state.Members, back.Members);
        }
        finally
        {
            File.Delete(path);
        }

        Assert.Null(ClusterState.Load(path));
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
