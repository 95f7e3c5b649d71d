namespace Testbed.Node.Cores;

/// <summary>The registry of cores that this program can host.</summary>
internal static class KnownCores
{
    public static IReadOnlyList<CoreDescription> All { get; } =
    [
        new RaftDescription(),
        new EccDescription(),
    ];

    /// <summary>Returns the core with this name, or null if there is none.</summary>
    public static CoreDescription? Find(string name) => All.FirstOrDefault(core => core.Name == name);
}
