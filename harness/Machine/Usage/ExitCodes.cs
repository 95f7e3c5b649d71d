using Testbed.Results;

namespace Testbed.Harness.Machine.Usage;

/// <summary>The process exit codes. They are part of the public interface.</summary>
internal static class ExitCodes
{
    public const int Ok = VerdictTable.OkExitCode;

    /// <summary>A threshold was not met, or the <c>get</c> command did not find the key.</summary>
    public const int Missed = VerdictTable.MissedExitCode;

    /// <summary>The history is not linearizable.</summary>
    public const int Invalid = VerdictTable.InvalidExitCode;

    /// <summary>The checker could not reach a verdict.</summary>
    public const int Undecided = VerdictTable.UndecidedExitCode;

    /// <summary>
    /// The run is inconclusive because the load fell behind schedule, a fault was not applied, or the cluster did not
    /// start. Other commands use this code if the cluster cannot currently perform the request.
    /// </summary>
    public const int Void = VerdictTable.VoidExitCode;

    public const int Usage = 64;
    public const int Bug = 70;
    public const int Interrupted = VerdictTable.InterruptedExitCode;

    private static readonly int[] Worst = [Invalid, Interrupted, Void, Undecided, Missed, Ok];

    /// <summary>
    /// Returns the more severe of two exit codes. INVALID outranks Ctrl-C, so an interrupt cannot hide it.
    /// </summary>
    internal static int Worse(int one, int other) =>
        Array.IndexOf(Worst, one) < Array.IndexOf(Worst, other) ? one : other;
}
