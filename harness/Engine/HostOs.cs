namespace Testbed.Harness;

/// <summary>
/// What the harness can do on an operating system. Refusals, <c>doctor</c>, the plans of <c>hunt</c> and the manual's
/// table all follow from these three rows.
/// </summary>
internal sealed record HostOs(string Name, IReadOnlyList<OsFeature> Features)
{
    public const string Remedy = "run the harness in a Linux container (docs/start/platforms.md)";

    public static HostOs Linux { get; } = new("Linux", OsFeature.All);

    public static HostOs MacOs { get; } =
        new("macOS", [OsFeature.Pause, OsFeature.OrderlyStop, OsFeature.EmbeddedStores, OsFeature.PreciseTimers]);

    public static HostOs Windows { get; } = new("Windows", []);

    public static IReadOnlyList<HostOs> All { get; } = [Linux, MacOs, Windows];

    public static HostOs Current { get; } = Detect();

    public bool Has(OsFeature feature) => Features.Contains(feature);

    /// <summary>The refusal, with what to do; null where the feature works.</summary>
    public string? WhyNot(OsFeature feature) =>
        Has(feature) ? null : $"{feature.What} is not possible on {Name}; {Remedy}";

    /// <summary>Throws <see cref="UsageException"/> where the feature is missing.</summary>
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
