using Testbed.Results;

namespace Testbed.Harness;

/// <summary>What the process's exit code says; part of the interface.</summary>
internal static class ExitCodes
{
    public const int Ok = VerdictTable.OkExitCode;

    /// <summary>A threshold was missed; for <c>get</c>: the key is absent.</summary>
    public const int Missed = VerdictTable.MissedExitCode;

    /// <summary>The history is not linearizable.</summary>
    public const int Invalid = VerdictTable.InvalidExitCode;

    /// <summary>The history could not be decided.</summary>
    public const int Undecided = VerdictTable.UndecidedExitCode;

    /// <summary>
    /// The run proves nothing: load came late, fault not applied, cluster did not start. Of other commands:
    /// the cluster cannot do what was asked, or not now.
    /// </summary>
    public const int Void = VerdictTable.VoidExitCode;

    public const int Usage = 64;
    public const int Bug = 70;
    public const int Interrupted = VerdictTable.InterruptedExitCode;

    private static readonly int[] Worst = [Invalid, Interrupted, Void, Undecided, Missed, Ok];

    /// <summary>The code of several runs together: that of the worst. Ctrl-C hides no earlier INVALID run.</summary>
    internal static int Worse(int one, int other) =>
        Array.IndexOf(Worst, one) < Array.IndexOf(Worst, other) ? one : other;
}
