using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>How a node ended.</summary>
/// <param name="Code">Null where it is not known.</param>
internal sealed record NodeEnd(int? Code) : FaultEvidence
{
    /// <summary>Exit code of a built-in node whose port is taken. Other stores mean other things by it.</summary>
    public const int PortInUse = 69;

    /// <summary>Exit code of a built-in node whose disk failed.</summary>
    public const int DiskFailed = 74;

    public const int Killed = 137;
    public const int Terminated = 143;

    /// <summary>The exit code that .NET gives a process which it kills on Windows. Programs use it, too.</summary>
    public const int KilledOnWindows = -1;

    public bool IsKilledOnWindows { get; init; }

    public bool OutOfMemory { get; init; }

    public bool IsPortTaken { get; init; }

    /// <summary>It went away with its machine. That is no crash: the cluster starts it again.</summary>
    public bool IsLost { get; init; }

    /// <summary>
    /// What became of it, as a clause after its name, where the host knows more than a code.
    /// </summary>
    public string? Cause { get; init; }

    /// <summary>How the harness itself may have caused this exit, as a clause; null: it has not.</summary>
    public string? Interference { get; init; }

    /// <summary>The program ended itself: no signal from outside, no limit and no taken port did.</summary>
    public bool IsOwn => Code is not (null or Killed or Terminated)
        && !IsKilledOnWindows && !OutOfMemory && !IsLost && !IsPortTaken && Interference is null;

    /// <summary>Nothing says who ended it, as with a daemon, whose exit code goes to another parent.</summary>
    public bool IsUnexplained => Code is null && Cause is null && Interference is null;

    /// <summary>The signal of a program's own error; null for any other exit. The numbers are Linux's.</summary>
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

    /// <summary>The exit codes of a panic in Go and in Rust.</summary>
    public bool MayBePanic => Code is 2 or 101;

    /// <summary>An error that the harness gave a node explains only a failure that the node chose itself.</summary>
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
