namespace Testbed.Evaluation;

/// <summary>The finished runs that one argument of <c>compare</c> names.</summary>
public sealed record RunGroup(string Name, IReadOnlyList<string> Directories);
