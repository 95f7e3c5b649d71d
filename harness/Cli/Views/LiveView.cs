using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;
using Testbed.Harness.Runs;
using Testbed.Reports.Charts;
using Testbed.Reports.Png;
using Testbed.Results;

namespace Testbed.Harness.Cli.Views;

/// <summary>
/// A live terminal display of a run: goodput and faults over time, current metrics, node states and recent events.
/// Times are relative to the start of the measurement phase, as in the run summary.
/// </summary>
internal sealed class LiveView : IRunView
{
    private const string StartPhase = "start";
    private const int LabelWidth = 7;
    private const int Gap = 2;
    private const int WidestLine = 100;
    private const int NarrowestLine = 20;
    private const int MaxEvents = 8;
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(250);

    private readonly TextWriter _output;
    private readonly IAnsiConsole _console;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Queue<string> _events = new();
    private readonly Task _drawing;
    private GoodputLine _line = new();
    private LiveStatus? _status;
    private string _phase = StartPhase;
    private string? _step;

    /// <summary>Draws on standard error, so that the summary on <paramref name="output"/> can be piped.</summary>
    public LiveView(TextWriter output)
        : this(output, AnsiConsole.Create(
            new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) }))
    {
    }

    /// <summary>Draws on the given console. Used by tests.</summary>
    internal LiveView(TextWriter output, IAnsiConsole console)
    {
        _output = output;
        _console = console;
        _drawing = DrawAsync();
    }

    public int Width { get; init; } = 100;

    public bool IsScreen { get; init; }

    public ChartPainter? Painter => new PngRenderer();

    public bool FollowsEachRun => true;

    public void StepBegins(string label)
    {
        lock (_lock)
        {
            _step = label;
        }
    }

    public void Phase(string name)
    {
        lock (_lock)
        {
            _phase = name;
            if (name == StartPhase)
            {
                // Reset the display, because a comparison reuses it for each run.
                _line = new GoodputLine();
                _status = null;
            }
        }
    }

    public void Status(LiveStatus status)
    {
        lock (_lock)
        {
            _status = status;
            _phase = status.Phase;
            _line.Add(status);
        }
    }

    public void FaultEvent(double seconds, string text) => Event(string.Create(
        CultureInfo.InvariantCulture, $"[red]{seconds:F1} s  {Shown(text)}[/]"));

    public void Note(string text) => Event(Shown(text));

    public void Done(string summary, string? path, string? line = null)
    {
        _stop.Cancel();
        // Wait for the live display to clear before printing the summary. This takes at most one refresh.
        _drawing.Wait(TimeSpan.FromSeconds(2));
        PlainView.WriteEnd(_output, summary, path);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _drawing;
        _stop.Dispose();
    }

    // The console wraps lines, which could split a password, so the text is filtered before it is laid out.
    private static string Shown(string text) => Markup.Escape(OutputFilter.ApplyToPlainText(text));

    internal IRenderable Picture()
    {
        var grid = new Grid();
        grid.AddColumn(new GridColumn
        {
            NoWrap = true, Width = LabelWidth, Padding = new Padding(0, 0, Gap, 0),
        });
        grid.AddColumn(new GridColumn { Padding = new Padding(0) });
        lock (_lock)
        {
            foreach (var (label, markup) in Rows())
            {
                grid.AddRow(new Markup($"[grey]{label}[/]"), new Markup(markup));
            }
        }

        return grid;
    }

    private IEnumerable<(string Label, string Markup)> Rows()
    {
        if (_step is not null)
        {
            yield return ("series", Shown(_step));
        }

        var time = _status is { Seconds: not null } ? "  " + StatusLine.Time(_status).Trim() : "";
        yield return ("phase", $"[bold]{Shown(_phase)}[/]{time}");
        if (_status is { } status)
        {
            var width = Math.Clamp(_console.Profile.Width - LabelWidth - Gap - 1, NarrowestLine, WidestLine);
            if (_line.Goodput(width) is { Bars.Length: > 0 } goodput)
            {
                yield return ("goodput", $"[blue]{goodput.Bars}[/]");
                yield return ("faults", $"[red]{_line.Faults(status.Faults, width)}[/]");
                yield return ("time", $"[grey]{_line.Time(width)}[/]");
                yield return ("", string.Create(CultureInfo.InvariantCulture, $"[grey]█ {goodput.Top:N0} ok/s")
                    + (status.Faults.Count == 0 ? ""
                        : $"   {GoodputLine.Applied} fault   {GoodputLine.Undone} undone") + "[/]");
            }

            if (status.Phase == _phase)
            {
                if (StatusLine.Records(status) is { } records)
                {
                    yield return ("records", records);
                }

                yield return ("now", Metrics(status));
                if (Latencies(status) is { Length: > 0 } latencies)
                {
                    yield return ("latency", latencies);
                }
            }

            yield return ("nodes", Nodes(status.NodeStates, status.NodeNames));
            if (status.Budget is { } budget)
            {
                var colour = Math.Min(budget.NodesUntilOutage, budget.NodesUntilLoss) switch
                {
                    < 0 => "red", 0 => "yellow", _ => "grey",
                };
                yield return ("cluster", $"[{colour}]{StatusLine.Budget(budget)}[/]");
            }
        }

        foreach (var (i, text) in _events.Index())
        {
            yield return (i == 0 ? "events" : "", text);
        }
    }

    private async Task DrawAsync()
    {
        await Task.Yield();
        await _console.Live(Picture()).AutoClear(true).StartAsync(async live =>
        {
            while (!_stop.IsCancellationRequested)
            {
                live.UpdateTarget(Picture());
                try
                {
                    await Task.Delay(Refresh, _stop.Token);
                }
                catch (OperationCanceledException)
                {
                    return;
                }
            }
        });
    }

    private void Event(string markup)
    {
        lock (_lock)
        {
            _events.Enqueue(markup);
            while (_events.Count > MaxEvents)
            {
                _events.Dequeue();
            }
        }
    }

    private static string Metrics(LiveStatus status)
    {
        var colour = status.Failures > 0 ? "yellow" : "grey";
        return $"[bold]{StatusLine.Goodput(status)}[/]" + string.Create(
            CultureInfo.InvariantCulture,
            $"   [{colour}]{status.Failures:N0} failed[/]   [grey]{status.InFlight:N0} in flight[/]");
    }

    private static string Latencies(LiveStatus status) => string.Join("   ",
        new[] { ("read", status.ReadP99Micros), ("write", status.WriteP99Micros) }
            .Where(kind => kind.Item2 is not null)
            .Select(kind => $"{kind.Item1} p99 [bold]{StatusLine.Micros(kind.Item2!.Value)}[/]"));

    private static string Nodes(IReadOnlyList<string> states, IReadOnlyList<string> names) =>
        string.Join("  ", states.Select((state, i) =>
        {
            var name = names.ElementAtOrDefault(i) ?? FormattableString.Invariant($"n{i}");
            return $"[{Colour(state)}]{Markup.Escape(name)} {Shown(state)}[/]";
        }));

    private static string Colour(string state) => state switch
    {
        "up" => "green",
        "down" => "red",
        "paused" => "yellow",
        _ => "blue",
    };
}
