using System.Text.Json;

namespace Testbed.Harness.Doctor;

internal enum Severity
{
    Ok,
    Info,
    Warn,
    Fail,
}

/// <summary>The steps in which a store is tried, in their order.</summary>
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

/// <summary>What <c>doctor</c> found, in one line.</summary>
internal sealed record Diagnosis(Severity Severity, string Text)
{
    /// <summary>Null: it is about the machine.</summary>
    public TrialStep? Step { get; init; }

    public string StepName => JsonNamingPolicy.KebabCaseLower.ConvertName($"{Step}");

    /// <summary>After a failure: the last lines of the logs that it is about, by their names.</summary>
    public IReadOnlyList<(string Log, IReadOnlyList<string> Lines)> Logs { get; init; } = [];
}
