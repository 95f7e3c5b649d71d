namespace Testbed.Harness.Systems.Foreign;

/// <summary>
/// The stores of others that this program brings a description of: each is a JSON file beside this one.
/// </summary>
internal static class ForeignSystems
{
    private const string Prefix = "system.";
    private const string ExamplePrefix = "example.";

    private static readonly IReadOnlyDictionary<string, Lazy<ForeignSystem>> Known =
        NamesBehind(Prefix).ToDictionary(
            name => name,
            name => new Lazy<ForeignSystem>(
                () => new ForeignSystem(SystemFile.Read(name, TextOf(name)!, TextOf))));

    /// <summary>Their names.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Known.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Files of <c>docs/examples</c>: small stores and clients, with their descriptions.</summary>
    public static IReadOnlyList<string> Examples { get; } = [.. NamesBehind(ExamplePrefix)];

    /// <summary>The one of a name; null when there is none.</summary>
    public static ForeignSystem? Find(string name) => Known.GetValueOrDefault(name)?.Value;

    /// <summary>The one that a file describes; throws <see cref="UsageException"/> with one line.</summary>
    public static ForeignSystem Load(string path) => new(SystemFile.Load(path, TextOf));

    /// <summary>The file of a name; null when there is none.</summary>
    public static string? TextOf(string name) => Read(Prefix + name);

    /// <summary>The text of an example; null when there is none.</summary>
    public static string? ExampleOf(string name) => Read(ExamplePrefix + name);

    private static IEnumerable<string> NamesBehind(string prefix) =>
        typeof(ForeignSystems).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(name => name[prefix.Length..]).Order(StringComparer.Ordinal);

    private static string? Read(string resource)
    {
        using var stream = typeof(ForeignSystems).Assembly.GetManifestResourceStream(resource);
        if (stream is null)
        {
            return null;
        }

        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
