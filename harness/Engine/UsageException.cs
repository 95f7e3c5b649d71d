using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness;

/// <summary>
/// What was asked for cannot be done. The message has one line for each thing that is wrong.
/// </summary>
public sealed class UsageException : Exception
{
    internal UsageException(string message, params Flag[] about)
        : base(message) => About = about;

    /// <summary>The options to blame; whoever knows where they were said adds that.</summary>
    internal IReadOnlyList<Flag> About { get; }

    internal static void ThrowIf(bool condition, string message, params Flag[] about)
    {
        if (condition)
        {
            throw new UsageException(message, about);
        }
    }
}
