using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Stores;

/// <summary>
/// The registry of built-in systems. External stores are defined by files; see <see cref="ExternalSystems"/>.
/// </summary>
internal static class KnownSystems
{
    /// <summary>The system used if none is specified.</summary>
    public static SystemDescription Default { get; } = new BuiltIn.EccSystem();

    public static IReadOnlyList<SystemDescription> All { get; } =
    [
        new BuiltIn.RaftSystem(),
        Default,
    ];

    public static string[] Names { get; } = [.. All.Select(system => system.Name)];

    public static IReadOnlyList<SystemOption> Options { get; } =
        [.. All.SelectMany(system => system.Options).Distinct()];

    /// <summary>Returns the system with this name, or null if there is none.</summary>
    public static SystemDescription? Find(string name) =>
        All.FirstOrDefault(system => system.Name == name) ?? ExternalSystems.Find(name);

    /// <summary>Returns the system with this name, or throws <see cref="UsageException"/>.</summary>
    public static SystemDescription Of(string name) => Find(name) ?? throw new UsageException(
        $"unknown strategy '{name}'; this version supports {string.Join(" and ", Names)}");

    /// <summary>Returns the first system that supports the option.</summary>
    public static SystemDescription OwnerOf(SystemOption option) =>
        All.First(system => system.Options.Contains(option));
}
