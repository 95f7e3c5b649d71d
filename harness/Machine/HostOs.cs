namespace Testbed.Harness.Machine;

/// <summary>
/// The features that the harness supports on each operating system. Option validation, <c>doctor</c>, <c>hunt</c> plans
/// and the table in the manual are all derived from these three entries.
/// </summary>
internal sealed record HostOs(string Name, IReadOnlyList<OsFeature> Features)
{
    public const string Remedy = "run the harness in a Linux container or virtual machine";

    public static HostOs Linux { get; } = new("Linux", OsFeature.All);

    public static HostOs MacOs { get; } =
        new("macOS", [OsFeature.Pause, OsFeature.OrderlyStop, OsFeature.EmbeddedStores, OsFeature.PreciseTimers]);

    public static HostOs Windows { get; } = new("Windows", []);

    public static IReadOnlyList<HostOs> All { get; } = [Linux, MacOs, Windows];

    public static HostOs Current { get; } = Detect();

    public bool Has(OsFeature feature) => Features.Contains(feature);

    /// <summary>Returns an error message with a remedy, or null if the feature is supported.</summary>
    public string? WhyNot(OsFeature feature) =>
        Has(feature) ? null : $"{feature.What} is not supported on {Name}; {Remedy}";

    /// <summary>Throws <see cref="UsageException"/> if the feature is unsupported.</summary>
    public void Require(OsFeature feature)
    {
        if (WhyNot(feature) is { } refusal)
        {
            throw new UsageException(refusal);
        }
    }

    private static HostOs Detect()
    {
        if (OperatingSystem.IsLinux())
        {
            return Linux;
        }

        return OperatingSystem.IsWindows() ? Windows : MacOs;
    }
}
