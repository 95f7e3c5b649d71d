using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness;

/// <summary>Thrown when a request is invalid or unsupported. The message has one line per error.</summary>
public sealed class UsageException : Exception
{
    internal UsageException(string message, params INamedOption[] about)
        : base(message) => About = about;

    /// <summary>The options that caused the error. Callers use them to add source locations to the message.</summary>
    internal IReadOnlyList<INamedOption> About { get; }

    internal static void ThrowIf(bool condition, string message, params INamedOption[] about)
    {
        if (condition)
        {
            throw new UsageException(message, about);
        }
    }
}
