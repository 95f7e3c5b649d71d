namespace Testbed.Harness;

/// <summary>Wrong usage: one line for each thing that is wrong, exit code 64.</summary>
public sealed class UsageException(string message) : Exception(message);
