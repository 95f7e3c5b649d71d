namespace Testbed.Harness.Machine.Usage;

/// <summary>An option that an error can be attributed to.</summary>
internal interface INamedOption
{
    /// <summary>The name on the command line, such as <c>--rate</c>.</summary>
    string Name { get; }
}
