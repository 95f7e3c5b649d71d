using System.Text.Json;

namespace Testbed.Harness.Series.Doctor;

internal enum Severity
{
    Ok,
    Info,
    Warn,
    Fail,
}

/// <summary>The steps of a store's smoke test, in order.</summary>
internal enum TrialStep
{
    Programs,
    Start,
    Ready,
    Setup,
    Write,
    Read,
    CompareAndSet,
    Scan,
    Delete,
    Concurrency,
    Leader,
    Restart,
    Transaction,
    CleanUp,
    LinkFault,
    SlowDisk,
    PowerOff,
}

/// <summary>The one-line result of a <c>harness doctor</c> check.</summary>
internal sealed record Diagnosis(Severity Severity, string Text)
{
    /// <summary>The step that produced the finding, or null if the finding concerns the machine.</summary>
    public TrialStep? Step { get; init; }

    public string StepName => JsonNamingPolicy.KebabCaseLower.ConvertName($"{Step}");

    /// <summary>The name and last lines of each log that is relevant to a failure.</summary>
    public IReadOnlyList<(string Log, IReadOnlyList<string> Lines)> Logs { get; init; } = [];
}
