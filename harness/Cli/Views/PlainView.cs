using System.Globalization;
using Testbed.Evaluation;
using Testbed.Harness.Runs;
using Testbed.Reports.Charts;
using Testbed.Reports.Png;
using Testbed.Results;

namespace Testbed.Harness.Cli.Views;

/// <summary>
/// Prints progress as plain lines on standard error, with a status every 5 s. Used for pipes, CI and NO_COLOR.
/// </summary>
internal sealed class PlainView(TextWriter output, TextWriter error, TimeProvider? time = null) : IRunView
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();
    private long _last = -1;
    private bool _isLineOpen;

    public int Width { get; init; } = 100;

    public bool IsScreen { get; init; }

    public ChartPainter? Painter => new PngRenderer();

    /// <summary>Whether to print the details of every step.</summary>
    public bool IsVerbose { get; init; }

    public bool IsBrief { get; init; }

    public bool FollowsEachRun => IsVerbose;

    /// <summary>Prints the step's label without a newline, so that the outcome can be appended later.</summary>
    public void StepBegins(string label)
    {
        lock (_lock)
        {
            CloseLine();
            error.Write(OutputFilter.ApplyToPlainText(label));
            error.Flush();
            _isLineOpen = true;
        }
    }

    public void StepEnds(string label, string outcome)
    {
        lock (_lock)
        {
            var text = _isLineOpen ? $": {outcome}" : $"{label}: {outcome}";
            _isLineOpen = false;
            Line(text);
        }
    }

    public void Phase(string name) => Line("phase: " + name);

    public void Status(LiveStatus status)
    {
        lock (_lock)
        {
            var now = _time.GetTimestamp();
            if (_last >= 0 && _time.GetElapsedTime(_last, now) < Interval)
            {
                return;
            }

            _last = now;
        }

        Line(StatusLine.Of(status));
    }

    public void FaultEvent(double seconds, string text) =>
        Line(string.Create(CultureInfo.InvariantCulture, $"fault: {seconds:F1} s  {text}"));

    public void Note(string text) => Line(text);

    public void Detail(string text)
    {
        if (IsVerbose)
        {
            Line(text);
        }
    }

    public void Done(string summary, string? path, string? line = null) =>
        WriteEnd(output, IsBrief ? line ?? summary.Split('\n')[0].TrimEnd() : summary, path, IsBrief);

    /// <summary>Creates a view that prints only a one-line result and the run directory.</summary>
    public static PlainView Quiet(TextWriter output) =>
        new(output, TextWriter.Null) { Width = TableLayout.Unlimited, IsBrief = true };

    /// <summary>Prints the result, then the directory alone on the last line, where scripts read it.</summary>
    public static void WriteEnd(TextWriter output, string text, string? path, bool isBrief = false)
    {
        output.WriteLine(isBrief ? text : text.TrimEnd('\n', '\r'));
        if (path is not null)
        {
            output.WriteLine(isBrief ? path : output.NewLine + path);
        }

        output.Flush();
    }

    public ValueTask DisposeAsync()
    {
        CloseLine();
        return ValueTask.CompletedTask;
    }

    private void CloseLine()
    {
        if (_isLineOpen)
        {
            error.WriteLine();
            _isLineOpen = false;
        }
    }

    private void Line(string text)
    {
        lock (_lock)
        {
            CloseLine();
            error.WriteLine(OutputFilter.ApplyToPlainText(text));
            error.Flush();
        }
    }
}
