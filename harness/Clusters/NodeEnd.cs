using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>Describes how a node exited.</summary>
/// <param name="Code">The exit code, or null if it is unknown.</param>
internal sealed record NodeEnd(int? Code) : FaultEvidence
{
    public const int Killed = 137;
    public const int Terminated = 143;

    /// <summary>
    /// The exit code of a process that .NET kills on Windows. Programs may also return it themselves.
    /// </summary>
    public const int KilledOnWindows = -1;

    public bool IsKilledOnWindows { get; init; }

    public bool OutOfMemory { get; init; }

    public bool IsPortTaken { get; init; }

    /// <summary>True if the node's machine was lost. This is not a crash, and the cluster restarts the node.</summary>
    public bool IsLost { get; init; }

    /// <summary>
    /// The reason for the exit according to the host, if any. Messages prefix this text with the node's name.
    /// </summary>
    public string? Cause { get; init; }

    /// <summary>Explains how the harness may have caused this exit. Null if the harness was not involved.</summary>
    public string? Interference { get; init; }

    /// <summary>
    /// True if the program itself caused the exit, rather than an external signal, a resource limit or a port conflict.
    /// </summary>
    public bool IsOwn => Code is not (null or Killed or Terminated)
        && !IsKilledOnWindows && !OutOfMemory && !IsLost && !IsPortTaken && Interference is null;

    /// <summary>
    /// True if the reason for the exit is unknown. This happens with daemons, whose exit code the harness cannot read.
    /// </summary>
    public bool IsUnexplained => Code is null && Cause is null && Interference is null;

    /// <summary>The name of the crash signal, or null for any other exit. Assumes Linux signal numbers.</summary>
    public string? CrashSignal => Code switch
    {
        132 => "SIGILL",
        133 => "SIGTRAP",
        134 => "SIGABRT",
        135 => "SIGBUS",
        136 => "SIGFPE",
        139 => "SIGSEGV",
        _ => null,
    };

    /// <summary>True if the exit code matches a Go panic (2) or a Rust panic (101).</summary>
    public bool MayBePanic => Code is 2 or 101;

    /// <summary>
    /// Attributes the exit to an error caused by the harness, unless the node exited successfully or was ended by
    /// SIGKILL or SIGTERM.
    /// </summary>
    public NodeEnd After(string? interference) =>
        Code is 0 or Killed or Terminated ? this : this with { Interference = interference };

    protected override FormattableString Words => Code switch
    {
        null => $"{Cause ?? Interference ?? "unknown exit code"}",
        _ when OutOfMemory => $"exit code {Code}, killed for memory (OOM)",
        _ when IsPortTaken => $"exit code {Code} (port in use)",
        _ when Interference is not null => $"exit code {Code} ({Interference})",
        _ when CrashSignal is not null => $"exit code {Code} ({CrashSignal})",
        _ when IsKilledOnWindows => $"exit code {Code} (TerminateProcess)",
        Killed => $"exit code {Code} (SIGKILL)",
        Terminated => $"exit code {Code} (SIGTERM)",
        _ => (FormattableString)$"exit code {Code}",
    };
}
